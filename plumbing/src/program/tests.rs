use std::{
    io::{Read, Write, pipe},
    os::unix::process::CommandExt,
};

use super::*;

const LONG: Duration = Duration::from_secs(300);
const SHORT: Duration = Duration::from_millis(100);

fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", script]).stdin(Stdio::null());
    command
}

#[test]
fn preset_input_reaches_the_program() {
    let (reader, mut writer) = pipe().unwrap();
    writer.write_all(b"passphrase").unwrap();
    drop(writer);

    let output = run(shell("cat; printf no >&2; exit 3").stdin(reader), LONG).unwrap();

    assert_eq!(output.stdout, b"passphrase");
    assert_eq!(output.stderr, b"no");
    assert_eq!(output.status.code(), Some(3));
}

#[test]
fn full_pipes_do_not_block() {
    let input: Vec<u8> = (0..251).cycle().take(1 << 20).collect();

    for (script, expected) in [("tee /dev/stderr", &input[..]), ("true", &[])] {
        let mut command = shell(script);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let output = Running::start(&mut command, LONG).unwrap().with_input(&input).wait().unwrap();

        assert!(output.stdout == expected && output.stderr == expected, "{script}");
    }
}

#[test]
fn deadline_holds_while_a_survivor_keeps_the_pipes() {
    let (reader, _writer) = pipe().unwrap();

    // The shell leads no group, so `cat` lives until the writer is dropped.
    let error = run(shell("cat; true").stdin(reader), SHORT).unwrap_err();

    assert_eq!(error.kind(), ErrorKind::TimedOut);
}

#[test]
fn drop_kills_the_whole_group() {
    let (mut reader, writer) = pipe().unwrap();
    let script = "(echo; sleep 300; echo alive) & wait";
    let running = Running::start(shell(script).process_group(0).stdout(writer), LONG).unwrap();
    reader.read_exact(&mut [0]).unwrap();

    drop(running);

    assert_eq!(std::io::read_to_string(reader).unwrap(), "");
}

#[cfg(feature = "tokio")]
#[tokio::test]
async fn task_gets_the_output_or_a_timeout() {
    let output = crate::run_async(&mut shell("printf yes").into(), LONG).await.unwrap();
    assert_eq!(output.stdout, b"yes");

    let error = crate::run_async(&mut shell("exec sleep 300").into(), SHORT).await.unwrap_err();
    assert_eq!(error.to_string(), "it did not finish within 100ms");
}
