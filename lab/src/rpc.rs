//! The RPC messages between libvirt daemons during a migration, and their faults.

use std::{fmt, str::FromStr, time::Duration};

use anyhow::{Context, Error, Result, bail};

/// A procedure that the source's daemon calls on the target's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Procedure {
    /// Prepares for the guest, and starts its QEMU on the target.
    Prepare,
    /// Takes over the guest after it has been copied.
    Finish,
}

/// The direction of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Direction {
    /// From the source to the target.
    Call,
    /// From the target to the source.
    Reply,
}

/// A message that a fault can target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Message {
    /// The procedure that it belongs to.
    pub procedure: Procedure,
    /// Whether it is the call or the reply.
    pub direction: Direction,
}

/// The fault of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageFault {
    /// The connection is closed instead of delivering it.
    Drop,
    /// It and the following messages are delayed by this time.
    Delay(Duration),
    /// Blackhole: the connection stays open, but delivers nothing more in either direction.
    Blackhole,
}

/// A fault that is injected into one message, once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FaultInjection {
    /// The kind of fault.
    pub fault: MessageFault,
    /// The targeted message.
    pub message: Message,
}

/// The size of a message's header. It has seven words of four bytes: length (including itself), program, version,
/// procedure, type, serial and status.
pub const HEADER_BYTES: usize = 28;

/// The longest message that libvirt sends, bytes.
pub const MESSAGE_BYTES_MAX: usize = 32 << 20;

impl Message {
    /// Identifies a message by its header; `None` for all other messages.
    #[must_use]
    pub fn identify(header: &[u8; HEADER_BYTES]) -> Option<Message> {
        const REMOTE_PROGRAM: u32 = 0x2000_8086;
        let word = |at: usize| {
            let bytes = header[4 * at..4 * at + 4].try_into();
            u32::from_be_bytes(bytes.expect("the words lie within the header"))
        };
        if word(1) != REMOTE_PROGRAM {
            return None;
        }
        // REMOTE_PROC_DOMAIN_MIGRATE_PREPARE3_PARAMS and …_FINISH3_PARAMS of remote_protocol.x.
        let procedure = match word(3) {
            303 => Procedure::Prepare,
            306 => Procedure::Finish,
            _ => return None,
        };
        let direction = match word(4) {
            0 => Direction::Call,
            1 => Direction::Reply,
            _ => return None,
        };
        Some(Message { procedure, direction })
    }
}

impl fmt::Display for FaultInjection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.fault {
            MessageFault::Drop => write!(f, "drop")?,
            MessageFault::Delay(time) => write!(f, "hold-{}ms", time.as_millis())?,
            MessageFault::Blackhole => write!(f, "hole")?,
        }
        let procedure = match self.message.procedure {
            Procedure::Prepare => "prepare",
            Procedure::Finish => "finish",
        };
        let direction = match self.message.direction {
            Direction::Call => "call",
            Direction::Reply => "reply",
        };
        write!(f, " {procedure} {direction}")
    }
}

impl FromStr for FaultInjection {
    type Err = Error;

    fn from_str(text: &str) -> Result<FaultInjection> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let [fault, procedure, direction] = words[..] else { bail!("{text:?} is malformed") };
        let fault = match fault {
            "drop" => MessageFault::Drop,
            "hole" => MessageFault::Blackhole,
            held => {
                let time = held.strip_prefix("hold-").and_then(|rest| rest.strip_suffix("ms"));
                let time = time.with_context(|| format!("{held:?} is not a fault"))?;
                MessageFault::Delay(Duration::from_millis(time.parse()?))
            }
        };
        let procedure = match procedure {
            "prepare" => Procedure::Prepare,
            "finish" => Procedure::Finish,
            other => bail!("{other:?} is not a procedure"),
        };
        let direction = match direction {
            "call" => Direction::Call,
            "reply" => Direction::Reply,
            other => bail!("{other:?} is neither call nor reply"),
        };
        Ok(FaultInjection { fault, message: Message { procedure, direction } })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_round_trip_through_text() {
        for text in ["drop prepare call", "hold-4000ms finish reply", "hole finish call"] {
            assert_eq!(text.parse::<FaultInjection>().unwrap().to_string(), text);
        }
        for text in [
            "",
            "drop",
            "drop finish",
            "burn finish call",
            "hold-x finish call",
            "drop perform call",
            "drop finish word",
            "drop finish call now",
        ] {
            assert!(text.parse::<FaultInjection>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn messages_are_identified_by_their_headers() {
        let header = |program: u32, procedure: u32, kind: u32| {
            let words = [28, program, 1, procedure, kind, 7, 0];
            let bytes: Vec<u8> = words.into_iter().flat_map(u32::to_be_bytes).collect();
            Message::identify(&bytes.try_into().unwrap())
        };
        let message = |procedure, direction| Some(Message { procedure, direction });
        for (program, procedure, kind, expected) in [
            (0x2000_8086, 303, 0, message(Procedure::Prepare, Direction::Call)),
            (0x2000_8086, 303, 1, message(Procedure::Prepare, Direction::Reply)),
            (0x2000_8086, 306, 0, message(Procedure::Finish, Direction::Call)),
            (0x2000_8086, 306, 1, message(Procedure::Finish, Direction::Reply)),
            (0x2000_8086, 306, 2, None),
            (0x2000_8086, 305, 0, None),
            // The keepalive program.
            (0x6b65_6570, 306, 0, None),
        ] {
            assert_eq!(
                header(program, procedure, kind),
                expected,
                "{program:x} {procedure} {kind}"
            );
        }
    }
}
