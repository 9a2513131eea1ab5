//! `update_mask`: an update changes only the fields that it names. The request is rewritten in its JSON form, so its
//! handler need not know the mask.

use domain::{
    limit,
    rejected::{Reason, Rejected},
};
use proto::{UpdateRequest, convert::invalid};
use serde_json::{Map, Value};

use super::errors::Refused;

/// The fields of a request, in JSON, that say which object changes or how. A mask need not name them.
pub(super) type Keys = &'static [&'static str];

const FIELD: &str = "update_mask";
const PATHS_MAX: usize = 256;

/// A request with a mask.
pub(super) struct Mask {
    paths: Vec<Vec<String>>,
    keys: Keys,
    request: Value,
}

impl Mask {
    /// Returns `None` if the request has no mask.
    pub(super) fn read<M: UpdateRequest>(
        message: &M,
        keys: Keys,
    ) -> Result<Option<Mask>, Rejected> {
        if message.update_mask().is_empty() {
            return Ok(None);
        }
        let paths = paths(message.update_mask(), M::FULL_NAME)?;
        Ok(Some(Mask { paths, keys, request: serde_json::to_value(message).map_err(bug)? }))
    }

    /// Returns `unchanged` with the named fields of the request. `unchanged` is the update that changes nothing, and has
    /// the object's etag.
    pub(super) fn apply<M: UpdateRequest>(&self, unchanged: &M) -> Result<M, Rejected> {
        let unchanged = serde_json::to_value(unchanged).map_err(bug)?;
        if self.request.get("etag").is_some_and(|etag| *etag != unchanged["etag"]) {
            let message = "the object has changed since you read it; read it again";
            return Err(Rejected::new(Reason::EtagMismatch, message));
        }
        serde_json::from_value(self.copy_to(unchanged, &[])).map_err(bug)
    }

    fn copy_to(&self, mut target: Value, more_keys: Keys) -> Value {
        for key in self.keys.iter().chain(more_keys) {
            copy(&self.request, &mut target, &[(*key).to_owned()]);
        }
        self.paths.iter().for_each(|path| copy(&self.request, &mut target, path));
        target
    }

    /// Returns the request without the fields that the mask does not name.
    fn named_fields(&self) -> Result<Value, Rejected> {
        let mut fields = self.paths.iter().filter_map(|path| path.first());
        if let Some(field) = fields.find(|field| self.request.get(field).is_none()) {
            return Err(invalid(FIELD, format!("names {field}, but the request does not set it")));
        }
        Ok(self.copy_to(Map::new().into(), &["mutation", "etag", "updateMask"]))
    }
}

/// Clears the fields that the mask does not name, in a request whose absent fields keep their values.
pub(super) fn keep_named<M: UpdateRequest>(message: &mut M, keys: Keys) -> Result<(), Refused> {
    if let Some(mask) = Mask::read(message, keys)? {
        *message = serde_json::from_value(mask.named_fields()?).map_err(bug)?;
    }
    Ok(())
}

fn bug(error: serde_json::Error) -> Rejected {
    Rejected::new(Reason::Bug, format!("cannot apply {FIELD}: {error}"))
}

/// Resolves a mask to paths in the JSON of `message`. The prefix `spec.` is optional.
fn paths(mask: &str, message: &str) -> Result<Vec<Vec<String>>, Rejected> {
    if mask.split(',').count() > PATHS_MAX {
        return Err(invalid(FIELD, format!("must name at most {PATHS_MAX} fields")));
    }
    let resolve = |field: &str| {
        let in_spec = || proto::field::resolve(&format!("spec.{field}"), message);
        let found = proto::field::resolve(field, message).or_else(in_spec);
        found.map(|(path, _)| path).ok_or_else(|| {
            let field = limit::truncate_to(field, 64);
            invalid(
                FIELD,
                format!("the request has no field {field:?}; a list can only be named as a whole"),
            )
        })
    };
    mask.split(',').map(str::trim).map(resolve).collect()
}

/// Copies the value at a path. If `source` has no value there, the field is removed, which resets it.
fn copy(source: &Value, target: &mut Value, path: &[String]) {
    let (Some((step, rest)), Some(fields)) = (path.split_first(), target.as_object_mut()) else {
        return;
    };
    match (source.get(step), rest) {
        (Some(value), []) => drop(fields.insert(step.clone(), value.clone())),
        // A spec without one of these two fields keeps its value, so they are reset explicitly.
        (None, []) if step == "diskLimits" && fields.get(step).is_some_and(Value::is_object) => {
            drop(fields.insert(step.clone(), Map::new().into()))
        }
        (None, []) if step == "startDelaySeconds" && fields.contains_key(step) => {
            drop(fields.insert(step.clone(), 0.into()))
        }
        (None, []) => drop(fields.remove(step)),
        (None, _) if !fields.contains_key(step) => {}
        (_, rest) => {
            copy(&source[step], fields.entry(step).or_insert_with(|| Map::new().into()), rest);
        }
    }
}
