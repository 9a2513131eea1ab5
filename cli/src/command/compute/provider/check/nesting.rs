//! The checks of `--host`: whether KVM works in the machine, and whether its CPU can take the guests of own hosts.

use client::v1;

use super::report::Observation;

/// The first word of the guest's answer. The random word and the output of `kvm.py` follow.
const MARKER: &str = "novacron-kvm";

/// The guest's findings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Answer {
    /// `runs`, `missing` or `fails`.
    kvm: String,
    is_amd: bool,
    /// The N of x86-64-vN.
    level: u8,
}

/// Returns a further item of cloud-init's `write_files`. Its name makes it run before the script that answers a boot.
pub(super) fn script(word: &str) -> String {
    let program: String =
        include_str!("kvm.py").lines().flat_map(|line| ["      ", line, "\n"]).collect();
    format!(
        r#"  - path: /var/lib/cloud/scripts/per-boot/00-{MARKER}
    permissions: "0755"
    content: |
      #!/bin/sh
      word={word}
      answer=$(python3 - <<'END'
{program}      END
      )
      echo "{MARKER} $word $answer" | tee /dev/ttyS0 >/dev/console
"#
    )
}

impl Answer {
    pub(super) fn find(log: &str, word: &str) -> Option<Answer> {
        let (_, rest) = log.rsplit_once(&format!("{MARKER} {word} "))?;
        let mut words = rest.lines().next()?.split_whitespace();

        let kvm = words.next()?.to_owned();
        let is_amd = words.next()? == "AMD";
        Some(Answer { kvm, is_amd, level: words.next()?.parse().ok()? })
    }

    pub(super) fn kvm(&self) -> Observation {
        let found = match self.kvm.as_str() {
            "runs" => return Observation::passed("KVM has run a guest in the machine"),
            "missing" => "the machine has no /dev/kvm",
            _ => "KVM cannot run a guest in the machine",
        };
        Observation::failed(found)
            .with_remedy("name a type with nested virtualization in --machine")
    }

    /// Compares the CPU with those of own hosts, by its vendor and its level. Single features can differ too.
    pub(super) fn cpu(&self, hosts: &[v1::Host]) -> Observation {
        let level_of = |host: &v1::Host| {
            host.cpu_models
                .iter()
                .filter_map(|model| model.strip_prefix("x86-64-v")?.parse::<u8>().ok())
                .max()
        };
        let is_amd =
            |host: &v1::Host| host.cpu_models.iter().any(|model| model.starts_with("EPYC"));

        let own: Vec<_> =
            hosts.iter().filter(|host| !host.far && level_of(host).is_some()).collect();
        let found = format!(
            "it is an {} of x86-64-v{}",
            if self.is_amd { "AMD" } else { "Intel" },
            self.level
        );
        let Some(shared) = own.iter().filter_map(|host| level_of(host)).min() else {
            return Observation::not_checked(format!("{found}, and no own host names its level"));
        };

        let remedy = "running guests may be unable to migrate there; stop them first, or name another --machine";
        if own.iter().all(|host| is_amd(host) != self.is_amd) {
            return Observation::failed(format!("{found}, and own hosts have another vendor"))
                .with_remedy(remedy);
        }
        if self.level < shared {
            return Observation::failed(format!("{found}, and own hosts have x86-64-v{shared}"))
                .with_remedy(remedy);
        }
        Observation::passed(format!("{found}, which covers the level that own hosts share"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answer_is_compared_with_own_hosts() {
        // The guest's answer and an own host's models; then whether KVM and the CPU fail.
        for (answer, models, expected) in [
            ("runs Intel 4", "x86-64-v2 x86-64-v3 Skylake-Server", Some((false, false))),
            ("missing Intel 2", "x86-64-v2 x86-64-v3", Some((true, true))),
            ("runs Intel 4", "x86-64-v3 EPYC-Rome", Some((false, true))),
            ("fails AMD 3", "", Some((true, false))),
            ("", "", None),
        ] {
            let log = format!("{}\n{MARKER} 7 {answer}\r\nlogin:", script("7"));
            let hosts = [v1::Host {
                cpu_models: models.split(' ').map(str::to_owned).collect(),
                ..Default::default()
            }];

            let found = Answer::find(&log, "7")
                .map(|it| (it.kvm().is_failure(), it.cpu(&hosts).is_failure()));
            assert_eq!(found, expected, "{answer}");
        }
    }
}
