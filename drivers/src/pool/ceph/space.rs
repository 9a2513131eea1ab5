//! The space that guests can use in a Ceph pool: what its OSDs, its quotas and its data pool leave.

use std::io::{Error, Result};

use domain::host::FileSystemUsage;
use serde::Deserialize;

use super::{CephPool, TIMEOUT, parse};

/// The size of an image's objects, bytes.
const OBJECT_BYTES: u64 = 4 << 20;

/// The output of `ceph df detail`.
#[derive(Deserialize)]
struct Report {
    pools: Vec<Pool>,
}

#[derive(Deserialize)]
struct Pool {
    name: String,
    stats: Stats,
}

/// Sizes are in bytes, without replicas. A quota of 0 means no limit.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Stats {
    stored: u64,
    objects: u64,
    /// The free space of the OSDs, whatever the quotas.
    max_avail: u64,
    quota_bytes: u64,
    quota_objects: u64,
}

/// A row of `rbd config pool list`.
#[derive(Deserialize)]
struct Setting {
    name: String,
    value: String,
}

impl Stats {
    fn usage(&self) -> FileSystemUsage {
        let mut size = self.stored.saturating_add(self.max_avail);
        if self.quota_bytes > 0 {
            size = size.min(self.quota_bytes);
        }
        if self.quota_objects > 0 {
            let free = self.quota_objects.saturating_sub(self.objects).saturating_mul(OBJECT_BYTES);
            size = size.min(self.stored.saturating_add(free));
        }

        // Round up, so that only a pool that refuses writes has nothing free.
        FileSystemUsage {
            size_mib: size.div_ceil(1 << 20),
            free_mib: size.saturating_sub(self.stored).div_ceil(1 << 20),
        }
    }
}

impl Report {
    fn usage(&self, name: &str) -> Result<FileSystemUsage> {
        let pool = self.pools.iter().find(|pool| pool.name == name);
        let usage = pool.map(|pool| pool.stats.usage()).filter(|usage| usage.size_mib > 0);
        usage.ok_or_else(|| {
            Error::other(format!(
                "`ceph df` has no figures for pool {name}; check that a manager runs"
            ))
        })
    }

    /// A write needs both pools, since an image's lock and object map are in the first.
    fn combined_usage(&self, name: &str, data_pool: &str) -> Result<FileSystemUsage> {
        let mut usage = self.usage(data_pool)?;
        if self.usage(name)?.is_full() {
            usage.free_mib = 0;
        }
        Ok(usage)
    }
}

impl CephPool {
    /// The pool's size and free space, without Ceph's replicas.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn usage(&self) -> Result<FileSystemUsage> {
        let report: Report =
            parse(&self.run("ceph", &["df", "detail", "--format=json"], TIMEOUT)?)?;
        report.combined_usage(&self.name, &self.pool_for_data()?)
    }

    /// The name of the pool that gets the data of new images: the data pool, or else this pool.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn pool_for_data(&self) -> Result<String> {
        if let Some(pool) = &self.data_pool {
            return Ok(pool.clone());
        }

        let settings: Vec<Setting> =
            parse(&self.rbd(&["config", "pool", "list", "--format=json", &self.name])?)?;
        let default = settings
            .into_iter()
            .find(|setting| setting.name == "rbd_default_data_pool" && !setting.value.is_empty());
        Ok(default.map_or_else(|| self.name.clone(), |setting| setting.value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A pool with 20 MiB in 5 objects, on OSDs with 80 MiB free.
    fn pool(name: &str, quota_mib: u64, quota_objects: u64) -> Pool {
        let stats = Stats {
            stored: 20 << 20,
            objects: 5,
            max_avail: 80 << 20,
            quota_bytes: quota_mib << 20,
            quota_objects,
        };
        Pool { name: name.to_owned(), stats }
    }

    #[test]
    fn tightest_limit_of_both_pools_counts() {
        for (pools, size_mib, free_mib) in [
            ([pool("vms", 0, 0), pool("data", 0, 0)], 100, 80),
            ([pool("vms", 0, 0), pool("data", 500, 0)], 100, 80),
            ([pool("vms", 21, 0), pool("data", 50, 0)], 50, 30),
            ([pool("vms", 0, 0), pool("data", 10, 0)], 10, 0),
            ([pool("vms", 0, 0), pool("data", 50, 7)], 28, 8),
            ([pool("vms", 0, 5), pool("data", 0, 0)], 100, 0),
        ] {
            let usage = Report { pools: pools.into() }.combined_usage("vms", "data").unwrap();
            assert_eq!(usage, FileSystemUsage { size_mib, free_mib });
        }
    }
}
