//! The commands for VM groups, and their options.

use clap::{Args, Subcommand};
use client::v1;

use crate::{
    command::{
        compute::vm::{Project, create::SshKeyFlags},
        networking::network::List,
    },
    confirm::Confirm,
    exit::Exit,
    spec::{SpecFlags, help},
    when,
};

/// The value that removes a target, a schedule or a health check.
const NONE: &str = "none";
const TEMPLATE_HEADING: &str = "Options for each VM";

/// Subcommands for VM groups.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a VM group. Its VMs follow within seconds; `vm-group wait` waits for them.
    ///
    /// The VMs have the options and defaults of `vm create`. --publish spreads connections over the healthy ones.
    #[command(
        after_help = "Examples:\n  novacron vm-group create web --image debian-13 --min 2 --max 20 --target cpu=90 --health http:80/ --publish 80\n  novacron vm-group create workers --image worker --min 0 --max 50 --target load=40 --rent 0.10/h\n  novacron vm-group create runners --image runner --max 6 --schedule \"mon-fri 7-20=6\" --time-zone Europe/Berlin"
    )]
    Create(Box<Create>),
    /// Show one group, its VMs and its latest changes.
    Get(Target),
    /// List VM groups.
    List(List),
    /// Change a group. Options that are not given keep their values.
    ///
    /// Options for the VMs make a new template, which replaces a fifth of them at a time. If three new VMs fail, the
    /// last healthy template returns. The VMs get new labels and a new description without being replaced.
    #[command(
        after_help = "Examples:\n  novacron vm-group update web --max 40\n  novacron vm-group update web --image shop-v2 && novacron vm-group wait web"
    )]
    Update(Box<Update>),
    /// Replace all VMs of a group, a fifth at a time, without changing its template. Protected VMs stay.
    Replace(Target),
    /// Wait until a group has all its VMs, healthy and from its template. Fails if the template was rolled back.
    Wait(Target),
    /// Try a template again that was rolled back.
    Retry(Target),
    /// Give up a template that was rolled back. This ends its alert, and deletes the VM that was kept.
    Dismiss(Target),
    /// Explain a group's number of VMs.
    Why(Target),
    /// Show a group's load and VMs over time, or their forecast.
    History {
        #[command(flatten)]
        target: Target,
        /// How far back, at most 30d.
        #[arg(long, value_name = "TIME", default_value = "1h", value_parser = when::seconds)]
        since: u32,
        /// Show the next 24 hours instead.
        #[arg(long, conflicts_with = "since")]
        forecast: bool,
    },
    /// Post the current load of a group that has `--target load=N`. It is valid for 15 minutes.
    #[command(after_help = "Example:\n  novacron vm-group load workers 340")]
    Load {
        #[command(flatten)]
        target: Target,
        /// The load of the whole group, such as the length of a queue.
        #[arg(allow_negative_numbers = true, value_parser = parse_load)]
        load: f64,
    },
    /// Set the number of VMs for a time, whatever the load and the schedule ask for.
    #[command(
        after_help = "Examples:\n  novacron vm-group scale web 12 --until 3h\n  novacron vm-group scale web auto"
    )]
    Scale {
        #[command(flatten)]
        target: Target,
        /// A number from the group's minimum to its maximum, or `auto` to end an earlier one.
        #[arg(allow_negative_numbers = true, value_parser = parse_count)]
        count: Count,
        /// When the number ends: `3h` from now, or `2026-12-31T18:00:00Z`.
        #[arg(long, value_name = "TIME", default_value = "1h", value_parser = parse_end)]
        until: String,
    },
    /// Suspend the scaling and the rollouts of a group. Failed VMs are still replaced.
    Pause(Target),
    /// End the pause of a group.
    Resume(Target),
    /// Protect a VM from being deleted or replaced by its group. It keeps its disks, and backup policies apply to it.
    Protect(Member),
    /// End the protection of a VM.
    Unprotect(Member),
    /// Delete a group and its VMs. On a terminal it asks first.
    Delete {
        #[command(flatten)]
        target: Target,
        /// Keep its VMs as single VMs. Their failover changes from `rebuild` to `stay`.
        #[arg(long)]
        keep_vms: bool,
        #[command(flatten)]
        confirm: Confirm,
    },
}

/// A group in a project.
#[derive(Args, Clone, Debug)]
pub struct Target {
    /// The name of the group.
    pub(super) name: String,
    #[command(flatten)]
    pub(super) project: Project,
}

/// A VM of a group.
#[derive(Args, Clone, Debug)]
pub struct Member {
    /// The name or id of the VM.
    pub(super) vm: String,
    #[command(flatten)]
    pub(super) project: Project,
}

/// The options of `vm-group create`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_template))]
pub struct Create {
    #[command(flatten)]
    pub(super) target: Target,
    #[command(flatten)]
    pub(super) rules: Rules,
    #[command(flatten, next_help_heading = TEMPLATE_HEADING)]
    pub(super) template: SpecFlags,
    #[command(flatten)]
    pub(super) keys: SshKeyFlags,
}

/// The options of `vm-group update`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_template_update))]
pub struct Update {
    #[command(flatten)]
    pub(super) target: Target,
    #[command(flatten)]
    pub(super) rules: Rules,
    #[command(flatten, next_help_heading = TEMPLATE_HEADING)]
    pub(super) template: SpecFlags,
}

/// The options for everything in a group's spec but the template.
#[derive(Args, Clone, Debug)]
pub struct Rules {
    /// The fewest VMs. Default: 1.
    #[arg(long, value_name = "N")]
    min: Option<u32>,
    /// The most VMs. A new group with --target or --schedule needs it; otherwise it equals --min.
    #[arg(long, value_name = "N")]
    max: Option<u32>,
    /// The load for each VM: `cpu=90` for percent of its CPUs, `load=50` for its share of what `vm-group load` posts, or
    /// `none`.
    #[arg(long, value_name = "KIND=N")]
    target: Option<String>,
    /// The fewest VMs at times of the week, such as "mon-fri 7-20=6"; repeat for more. `none` for no schedule. It
    /// replaces the whole schedule.
    #[arg(long, value_name = "TIMES=N")]
    schedule: Vec<String>,
    /// The time zone of the schedule, such as Europe/Berlin. Default: UTC.
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    /// The health check: `tcp:PORT`, `http:PORT/PATH` or `agent`. With `none`, the default, a running VM is healthy.
    #[arg(long, value_name = "CHECK")]
    health: Option<String>,
    /// The time that a new VM has to become healthy. Default: 5m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    grace: Option<u32>,
    /// The time for which a VM gets no new connections before it is deleted. Default: 30s.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    drain: Option<u32>,
    /// With --spot: the number of VMs that are never spot machines.
    #[arg(long, value_name = "N")]
    not_spot: Option<u32>,
}

impl Rules {
    /// Returns the spec of a new group, without its template.
    pub(super) fn into_spec(self) -> Result<v1::VmGroupSpec, Exit> {
        let (min, has_max) = (self.min.unwrap_or(1), self.max.is_some());
        let mut spec = v1::VmGroupSpec { min, max: min, ..Default::default() };
        self.apply_to(&mut spec);
        if has_max || (spec.target.is_empty() && spec.schedule.is_empty()) {
            return Ok(spec);
        }
        Err(Exit::Usage("a group that grows needs a limit; add one, as in --max 10".to_owned()))
    }

    pub(super) fn apply_to(self, spec: &mut v1::VmGroupSpec) {
        spec.min = self.min.unwrap_or(spec.min);
        spec.max = self.max.unwrap_or(spec.max);
        spec.not_spot = self.not_spot.unwrap_or(spec.not_spot);
        spec.grace_seconds = self.grace.or(spec.grace_seconds);
        spec.drain_seconds = self.drain.or(spec.drain_seconds);
        for (field, value) in [
            (&mut spec.target, self.target),
            (&mut spec.time_zone, self.time_zone),
            (&mut spec.health_check, self.health),
        ] {
            if let Some(value) = value {
                *field = if value == NONE { String::new() } else { value };
            }
        }
        if self.schedule == [NONE] {
            spec.schedule.clear();
        } else if !self.schedule.is_empty() {
            spec.schedule = self.schedule;
        }
    }
}

/// The argument of `vm-group scale`; `None` for `auto`.
#[derive(Clone, Copy, Debug)]
pub struct Count(pub(super) Option<u32>);

fn parse_count(text: &str) -> Result<Count, &'static str> {
    if text == "auto" {
        return Ok(Count(None));
    }
    let count = crate::unit::whole(text, 1).and_then(|count| u32::try_from(count).ok());
    count.map(|count| Count(Some(count))).ok_or("use the number of VMs, or `auto`")
}

fn parse_load(text: &str) -> Result<f64, &'static str> {
    text.trim().parse().map_err(|_| "use a number such as 340 or 12.5")
}

fn parse_end(text: &str) -> Result<String, String> {
    match when::until(text)? {
        end if end.is_empty() => Err("for a lasting number, change --min and --max".to_owned()),
        end => Ok(end),
    }
}
