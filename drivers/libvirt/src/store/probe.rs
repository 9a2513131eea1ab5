//! A question to storage that may never answer. One thread asks it at a time, so a pool that hangs costs one thread.

use std::{
    io::{Error, ErrorKind, Result},
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::{Condvar, Mutex};

pub(super) struct Probe<T>(Arc<(Mutex<State<T>>, Condvar)>);

struct State<T> {
    /// Set while the question is open.
    asked_at: Option<Instant>,
    /// The last answer, and its time. A timeout leaves it as it is; any other failure clears it.
    known: Option<(T, Instant)>,
    /// Why the last question has failed.
    failure: Option<(ErrorKind, String)>,
}

impl<T: Copy + Send + 'static> Probe<T> {
    pub(super) fn new() -> Probe<T> {
        Probe(Arc::new((
            Mutex::new(State { asked_at: None, known: None, failure: None }),
            Condvar::new(),
        )))
    }

    /// Asks, unless the question is open or was answered less than `max_age` ago.
    pub(super) fn ask(
        &self,
        max_age: Duration,
        question: impl FnOnce() -> Result<T> + Send + 'static,
    ) {
        let mut state = self.0.0.lock();
        if state.asked_at.is_some() || state.known.is_some_and(|(_, at)| at.elapsed() < max_age) {
            return;
        }
        state.asked_at = Some(Instant::now());
        let shared = self.0.clone();
        std::thread::spawn(move || {
            let answer = question();
            let mut state = shared.0.lock();
            state.failure = answer.as_ref().err().map(|error| (error.kind(), error.to_string()));
            match answer {
                Err(error) if error.kind() == ErrorKind::TimedOut => {}
                answer => state.known = answer.ok().map(|value| (value, Instant::now())),
            }
            state.asked_at = None;
            shared.1.notify_all();
        });
    }

    /// Waits for the answer until the question has been open for `timeout`. So only the first callers wait for storage
    /// that hangs.
    pub(super) fn answer(&self, timeout: Duration) -> Result<T> {
        let mut state = self.0.0.lock();
        let asked_at = state.asked_at;
        let rest = asked_at.map_or(Duration::ZERO, |at| timeout.saturating_sub(at.elapsed()));
        let is_open = |state: &mut State<T>| asked_at.is_some() && state.asked_at == asked_at;
        self.0.1.wait_while_for(&mut state, is_open, rest);
        match (is_open(&mut state), &state.failure, state.known) {
            (false, None, Some((value, _))) => Ok(value),
            (false, Some((kind, message)), _) => Err(Error::new(*kind, message.as_str())),
            (true, ..) | (false, None, None) => Err(Error::new(
                ErrorKind::TimedOut,
                "it does not respond; check the storage and its network",
            )),
        }
    }

    /// How long the question has been open.
    pub(super) fn open_for(&self) -> Option<Duration> {
        self.0.0.lock().asked_at.map(|at| at.elapsed())
    }

    /// Whether the last question has timed out, or the present one has been open for longer than `limit`.
    pub(super) fn is_silent(&self, limit: Duration) -> bool {
        let has_timed_out = matches!(self.0.0.lock().failure, Some((ErrorKind::TimedOut, _)));
        has_timed_out || self.open_for().is_some_and(|time| time > limit)
    }

    /// The last answer, even if the storage has been silent since.
    pub(super) fn known(&self) -> Option<T> {
        self.0.0.lock().known.map(|(value, _)| value)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    const LONG: Duration = Duration::from_secs(60);

    #[test]
    fn silent_storage_is_asked_once_and_keeps_its_last_answer() {
        let probe = Probe::new();
        probe.ask(Duration::ZERO, || Ok(1));
        assert_eq!(probe.answer(LONG).unwrap(), 1);
        probe.ask(LONG, || unreachable!("the answer is fresh"));

        let (answer, awaited) = mpsc::channel();
        probe.ask(Duration::ZERO, move || awaited.recv().unwrap());
        probe.ask(Duration::ZERO, || unreachable!("the question is open"));
        assert_eq!(probe.answer(Duration::ZERO).unwrap_err().kind(), ErrorKind::TimedOut);
        assert_eq!([LONG, Duration::ZERO].map(|limit| probe.is_silent(limit)), [false, true]);
        answer.send(Err(ErrorKind::TimedOut.into())).unwrap();
        assert_eq!(probe.answer(LONG).unwrap_err().kind(), ErrorKind::TimedOut);
        assert_eq!((probe.known(), probe.is_silent(LONG)), (Some(1), true));

        probe.ask(Duration::ZERO, || Err(ErrorKind::NotFound.into()));
        assert_eq!(probe.answer(LONG).unwrap_err().kind(), ErrorKind::NotFound);
        assert_eq!(probe.known(), None);
    }
}
