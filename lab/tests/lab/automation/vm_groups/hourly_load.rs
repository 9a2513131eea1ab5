//! The web server of docs/vms/vm-groups.md on three hosts, under a load that doubles from minute 30 to 38 of every hour:
//! `make long NAME=group-traffic`.
//!
//! The nodes' clocks jump by up to five minutes at a time, and run normally before the last peak. A client outside
//! sends a twentieth of the posted load, which emulated guests can serve. It never retries a request.

use std::{
    collections::BTreeSet,
    io::{Read, Write},
    sync::{
        Mutex,
        atomic::{AtomicU32, Ordering::Relaxed},
    },
    thread::{Scope, sleep},
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use anyhow::{Result, ensure};
use eventually::Wait;
use novacron_lab::{COLLECTOR, Cluster, ClusterOptions, Hosts};

use super::{GUEST, members};
use crate::{
    compute::guest_access::{User, import_image},
    harness::{options, start},
};

const MANUAL: &str = include_str!("../../../../../docs/vms/vm-groups.md");
const LEARNING_HOURS: i64 = 5;
/// The posted loads. At the manual's target they need 2 and 4 VMs.
const LOW: u32 = 95;
const HIGH: u32 = 190;

/// The first command of the manual that begins with these words.
fn manual(words: &str) -> &'static str {
    let mut commands = MANUAL.lines().filter_map(|line| line.strip_prefix("$ "));
    let found = commands.find(|command| command.starts_with(&format!("novacron {words}")));
    found.unwrap_or_else(|| panic!("docs/vms/vm-groups.md has no `novacron {words}`"))
}

fn real_time_s() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs().cast_signed()
}

struct Lab {
    cluster: Cluster,
    user: User,
    /// The start of hour 0, Unix seconds.
    first_hour_s: i64,
    load: AtomicU32,
    /// The guest that responded to each request, or the error.
    responses: Mutex<Vec<Result<String>>>,
}

impl Lab {
    #[track_caller]
    fn run(&self, command: &str) {
        self.user.check(command, 0, &[]);
    }

    fn why(&self) -> String {
        self.user.run(manual("vm-group why web")).1.lines().next().unwrap_or_default().to_owned()
    }

    /// The cluster's time follows a jump late, so this waits until the group has a sample of the new time.
    fn set_clocks(&self, hour: i64, minute: i64) {
        let time_s = self.first_hour_s + hour * 3_600 + minute * 60;
        let offset_s = time_s - real_time_s();
        (0..3).for_each(|node| self.cluster.wall_clock(node).unwrap().set(offset_s).unwrap());
        self.user.until(
            "sleep 1; novacron vm-group history web --since 1d -o json",
            &format!("\"{time_s}\""),
        );
    }

    /// Goes to each of these minutes, and posts the load.
    fn pass(&self, hour: i64, minutes: &[i64], load: u32) {
        for minute in minutes {
            self.set_clocks(hour, *minute);
            self.load.store(load, Relaxed);
            self.run(&manual("vm-group load web").replace("190", &load.to_string()));
        }
    }

    /// Sends a slow request, so that some are open during every change.
    fn request(&self, host: usize) -> Result<String> {
        let (mut stream, mut response) =
            (self.cluster.connect_from_outside(host, 8_080)?, String::new());
        stream.set_read_timeout(Some(Duration::from_secs(30)))?;
        stream.write_all(b"GET / HTTP/1.0\r\n")?;
        sleep(Duration::from_secs(1));
        stream.write_all(b"\r\n")?;
        stream.read_to_string(&mut response)?;
        let (head, mac) = response.split_once("\r\n\r\n").unwrap_or_default();
        ensure!(head.contains(" 200 OK") && mac.ends_with('\n'), "{response:?}");
        Ok(mac.to_owned())
    }

    fn send_requests<'a>(&'a self, scope: &'a Scope<'a, '_>, is_done: impl Fn() -> bool) {
        for host in (0..3).cycle().take_while(|_| !is_done()) {
            scope.spawn(move || {
                let response = self
                    .request(host)
                    .inspect_err(|error| println!("lost at h{}: {error:#}", host + 1));
                self.responses.lock().unwrap().push(response);
            });
            sleep(Duration::from_secs(20) / self.load.load(Relaxed));
        }
    }

    /// Waits until the latest responses are from this many guests, and the group has no other VM. Returns the guests.
    #[track_caller]
    fn await_servers(&self, count: usize) -> BTreeSet<String> {
        let wait = Wait::start().every(Duration::from_secs(1));
        loop {
            let guests = BTreeSet::from_iter(
                self.responses.lock().unwrap().iter().rev().take(24).flatten().cloned(),
            );
            if guests.len() == count && members(&self.user).len() == count {
                return guests;
            }
            wait.block(format!("{guests:?}: {}", self.user.run(manual("vm-group get web")).1));
        }
    }

    fn create_group(&self) {
        let (user_data, _) = MANUAL.split_once("```yaml\n").unwrap().1.split_once("```").unwrap();
        self.run(&format!("cat >web.yaml <<'END'\n{user_data}END"));
        self.run(manual("network create shop"));
        // The health checks must pass a firewall that admits only the client.
        self.run(&format!(
            "novacron firewall create client --from {}/32 --port 80",
            COLLECTOR.ip()
        ));
        self.run(&manual("vm-group create web").replace("--image debian-13", GUEST));
        self.user.check(manual("vm-group wait web"), 0, &["2 healthy VMs"]);
        let lookup = "nslookup -type=a web.default.internal | grep -c ^Name | sed s/$/-addresses/";
        self.user.until(
            &format!("novacron vm exec {} -- {lookup}", members(&self.user)[0]),
            "2-addresses",
        );
    }

    fn follow_the_load(&self) {
        for hour in 0..=LEARNING_HOURS {
            self.pass(hour, &[0, 5, 10, 15, 20, 25], LOW);
            println!("{hour}:25 {}", self.why());
            if hour == LEARNING_HOURS {
                self.grow_before_the_peak(hour);
            }
            self.pass(hour, &[30, 32], HIGH);
            self.user.check(manual("vm-group wait web"), 0, &[]);
            println!("{hour}:32 {}", self.why());
            self.pass(hour, &[36], HIGH);
            self.pass(hour, &[38, 39, 41, 45, 50, 55], LOW);
        }
        let old = self.await_servers(2);
        println!("{LEARNING_HOURS}:55 {}", self.why());
        self.run(&manual("vm-group update web").replace("2G", "192"));
        self.user.check(manual("vm-group wait web"), 0, &["2 healthy VMs"]);
        assert!(self.await_servers(2).is_disjoint(&old));
    }

    fn grow_before_the_peak(&self, hour: i64) {
        self.await_servers(2);
        let peak = Instant::now() + Duration::from_secs(3 * 60);
        self.pass(hour, &[27], LOW);
        while !self.why().starts_with("4 VMs: forecast 4") {
            assert!(peak > Instant::now(), "{}", self.why());
            sleep(Duration::from_secs(1));
        }
        self.await_servers(4);
        let lead =
            peak.checked_duration_since(Instant::now()).expect("the new VMs serve before the peak");
        println!("4 guests serve {lead:.0?} before the peak; {}", self.why());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes a quarter of an hour: make long NAME=group-traffic"]
async fn web_server_doubles_before_an_hourly_load_and_loses_no_request() {
    if !novacron_lab::isolate_test() {
        return;
    }
    // The clocks move towards the real time, so that certificates are valid for this process too.
    let first_hour_s = (real_time_s() / 3_600 - LEARNING_HOURS - 1) * 3_600;
    let clock_offset_s = first_hour_s - 600 - real_time_s();
    let cluster = start(ClusterOptions {
        networks: true,
        movable_clocks: true,
        clock_offset_s,
        ..options(Hosts::Real)
    })
    .await;
    import_image(&cluster);
    cluster.await_voters(3).await.unwrap();
    let user = User::new(&cluster);
    let lab = Lab { cluster, user, first_hour_s, load: LOW.into(), responses: Mutex::default() };
    lab.create_group();
    std::thread::scope(|scope| {
        let operator = scope.spawn(|| lab.follow_the_load());
        lab.send_requests(scope, || operator.is_finished());
    });
    let responses = lab.responses.lock().unwrap();
    let guests = BTreeSet::from_iter(responses.iter().flatten()).len();
    let lost = responses.iter().filter(|response| response.is_err()).count();
    println!("{} requests to {guests} guests, {lost} lost", responses.len());
    assert_eq!(lost, 0);
    lab.run(&format!("{} --yes", manual("vm-group delete web")));
}
