//! Fails the build if the options of field.proto leave open how a kind or one of its fields is changed.

use protox::prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, MessageDescriptor, MethodDescriptor, Value,
};

use crate::access::services;

/// Calls that create something which no user keeps in a file.
const NO_KINDS: &str = "CreateBackup CreateDataKey CreateEmergencyCredential CreateSession CreateSessionCode \
                        CreateTicket CreateToken";
/// Fields of requests that tools fill in by themselves.
const BOOKKEEPING: [&str; 4] = ["mutation", "etag", "update_mask", "create_only"];
/// The numbers of `Input.Change`.
const UNDECLARED: i32 = 0;
const NEVER: i32 = 3;

/// Returns a message-valued option, if it is set.
pub fn option(
    pool: &DescriptorPool,
    options: &DynamicMessage,
    name: &str,
) -> Option<DynamicMessage> {
    let extension = pool.get_extension_by_name(&format!("novacron.{name}"))?;
    let value = options.has_extension(&extension).then(|| options.get_extension(&extension))?;
    value.as_message().cloned()
}

fn has(field: &FieldDescriptor, name: &str) -> bool {
    let extension = field.parent_pool().get_extension_by_name(&format!("novacron.{name}"));
    extension.is_some_and(|it| field.options().has_extension(&it))
}

fn input(field: &FieldDescriptor) -> Option<DynamicMessage> {
    option(field.parent_pool(), &field.options(), "input")
}

fn text(option: &DynamicMessage, name: &str) -> String {
    let value = option.get_field_by_name(name);
    value.as_deref().and_then(Value::as_str).unwrap_or_default().to_owned()
}

/// Checks all kinds, and returns every problem.
pub fn check(pool: &DescriptorPool) -> Result<(), String> {
    let methods: Vec<_> = services(pool).flat_map(|it| it.methods().collect::<Vec<_>>()).collect();
    let declared = |row: MessageDescriptor| Some((option(pool, &row.options(), "resource")?, row));
    let kinds: Vec<_> = pool.all_messages().filter_map(declared).collect();
    let is_named = |field, name: &str| kinds.iter().any(|(kind, _)| text(kind, field) == name);
    let mut problems = Vec::new();
    for name in methods.iter().map(MethodDescriptor::name) {
        let is_exempt = NO_KINDS.split(' ').any(|it| it == name);
        if name.starts_with("Create") && !is_named("create", name) && !is_exempt {
            problems.push(format!("{name} creates no kind; add `option (resource)` to its object"));
        }
    }
    for field in pool.all_messages().flat_map(|it| it.fields().collect::<Vec<_>>()) {
        let kind = input(&field).map(|it| text(&it, "refers")).unwrap_or_default();
        if !kind.is_empty() && !is_named("kind", &kind) {
            problems.push(format!("{} refers to {kind}, which is no kind", field.full_name()));
        }
    }
    for (kind, row) in &kinds {
        check_kind(kind, row, &methods, &mut problems);
    }
    if problems.is_empty() { Ok(()) } else { Err(problems.join("; ")) }
}

fn check_kind(
    kind: &DynamicMessage,
    row: &MessageDescriptor,
    methods: &[MethodDescriptor],
    problems: &mut Vec<String>,
) {
    let request = |name: &str| methods.iter().find(|it| it.name() == name).map(|it| it.input());
    let nested = |message: MessageDescriptor, name: &str| {
        message.get_field_by_name(name)?.kind().as_message().cloned()
    };
    let spec = text(kind, "spec").split('.').try_fold(row.clone(), nested);
    // A request's fields, with those of the object or spec in it.
    let fields_of = |call: &str| -> Vec<FieldDescriptor> {
        let own = request(&text(kind, call)).map(|it| it.fields().collect::<Vec<_>>());
        let flatten = |field: FieldDescriptor| match field.kind().as_message() {
            Some(body) if body == row || Some(body) == spec.as_ref() => body.fields().collect(),
            Some(_) | None => vec![field],
        };
        own.into_iter().flatten().flat_map(flatten).collect()
    };
    let (created, updated) = (fields_of("create"), fields_of("update"));
    let all = row.fields().chain(spec.iter().flat_map(MessageDescriptor::fields));
    let inputs: Vec<_> =
        all.chain(created.clone()).filter_map(|it| Some((input(&it)?, it))).collect();
    let mut calls: Vec<_> = ["get", "create", "update", "delete"].map(|it| text(kind, it)).into();
    for (input, field) in &inputs {
        let (name, change) = (field.full_name(), input.get_field_by_name("change"));
        let change = change.and_then(|it| it.as_enum_number()).unwrap_or(UNDECLARED);
        let is_updated = updated.iter().any(|it| it.name() == field.name());
        if change == UNDECLARED {
            problems.push(format!("{name} does not say how it changes; add `change`"));
        } else if change != NEVER && !is_updated && text(input, "by").is_empty() {
            problems.push(format!("no call changes {name}; add it to the update, or add `by`"));
        }
        calls.extend([text(input, "by"), text(input, "removed_by")]);
    }
    for call in calls.iter().filter(|it| !it.is_empty()) {
        let (method, field) = call.split_once('.').unwrap_or((call, ""));
        if !request(method)
            .is_some_and(|it| field.is_empty() || it.get_field_by_name(field).is_some())
        {
            problems.push(format!("{} names {call}, which does not exist", row.full_name()));
        }
    }
    let (key, update) = (text(kind, "kind").replace('-', "_"), text(kind, "update"));
    for field in created.iter().chain(&updated) {
        let name = field.name();
        let is_declared = BOOKKEEPING.contains(&name)
            || name == key
            || has(field, "tools_set")
            || has(field, "output")
            || inputs.iter().any(|(_, it)| it.name() == name)
            || calls.contains(&format!("{update}.{name}"));
        if !is_declared {
            let remedy = "add `(input) = {change: …}`; novacron/field.proto lists the options";
            problems.push(format!("{} does not say how it changes: {remedy}", field.full_name()));
        }
    }
}
