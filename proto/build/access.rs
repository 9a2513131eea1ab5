//! Generates the access rule of each call from `option (access)` in the .proto files, and the mapping from REST paths
//! to calls.

use std::{error::Error, fmt::Write};

use protox::prost_reflect::{DescriptorPool, MethodDescriptor, ReflectMessage, ServiceDescriptor};

use crate::PACKAGE;

/// The services of the public API, in the order in which the transcoder numbers them.
pub fn services(pool: &DescriptorPool) -> impl Iterator<Item = ServiceDescriptor> {
    pool.services().filter(|service| service.package_name() == PACKAGE)
}

/// `Service/Method`.
pub fn name(method: &MethodDescriptor) -> String {
    format!("{}/{}", method.parent_service().name(), method.name())
}

/// A field of a call's access rule, as the enum name of access.proto.
fn enum_name(method: &MethodDescriptor, field: &str) -> Option<String> {
    let extension = method.parent_pool().get_extension_by_name("novacron.access")?;
    let options = method.options();
    let access = options.get_extension(&extension);
    let value = access.as_message()?.get_field_by_name(field)?.as_enum_number()?;
    let kind = access.as_message()?.descriptor().get_field_by_name(field)?.kind();
    Some(kind.as_enum()?.get_value(value)?.name().to_owned())
}

/// The role and scope that a call declares.
pub fn declared(method: &MethodDescriptor) -> Result<(String, String), Box<dyn Error>> {
    let [role, scope] = ["role", "scope"].map(|it| enum_name(method, it).unwrap_or_default());
    let needs_credential = ["VIEWER", "OPERATOR", "ADMIN"].contains(&role.as_str());
    let is_complete = match scope.as_str() {
        "CLUSTER" | "PROJECT" => needs_credential,
        _ => ["NONE", "JOIN_TOKEN", "SIGN_IN"].contains(&role.as_str()),
    };
    if is_complete {
        return Ok((role, scope));
    }
    let remedy =
        "add `option (access) = {role: …, scope: …}`; novacron/access.proto lists the values";
    Err(format!("{} does not declare who may call it: {remedy}", name(method)).into())
}

/// The value of `METHODS`: every call of the public API.
pub fn methods(pool: &DescriptorPool) -> Result<String, Box<dyn Error>> {
    let mut table = "&[".to_owned();
    for method in services(pool).flat_map(|service| service.methods().collect::<Vec<_>>()) {
        let (role, scope) = declared(&method)?;
        let needs = match role.as_str() {
            "NONE" => "Needs::Nothing".to_owned(),
            "JOIN_TOKEN" => "Needs::JoinToken".to_owned(),
            "SIGN_IN" => "Needs::SignIn".to_owned(),
            _ => format!("Needs::Role(Role::{}, Reach::{})", camel_case(&role), camel_case(&scope)),
        };
        let action = enum_name(&method, "grant").filter(|action| action != "CLOSED");
        let action =
            action.map_or("None".to_owned(), |it| format!("Some(Action::{})", camel_case(&it)));
        writeln!(
            table,
            "Method {{ name: {:?}, needs: {needs}, action: {action} }},",
            name(&method)
        )?;
    }
    Ok(table + "]")
}

/// Generates the function that maps a REST request to its call. It uses the transcoder's own router, whose routes are
/// named after the method and its service's number.
pub fn routes(pool: &DescriptorPool) -> Result<String, Box<dyn Error>> {
    let mut arms = String::new();
    for (number, service) in services(pool).enumerate() {
        for method in service.methods() {
            writeln!(arms, "Route::{}_{number} {{ .. }} => {:?},", method.name(), name(&method))?;
        }
    }
    Ok(format!(
        "/// The call that a request with this verb and path is for, as `Service/Method`.\n\
         #[must_use]\n\
         pub fn called(verb: &str, path: &str) -> Option<&'static str> {{\n\
         Some(match Route::resolve(verb, path)? {{\n{arms}}})\n}}\n"
    ))
}

/// `VIEWER` as `Viewer`.
fn camel_case(enum_name: &str) -> String {
    let (first, rest) = enum_name.split_at(1);
    first.to_owned() + &rest.to_lowercase()
}
