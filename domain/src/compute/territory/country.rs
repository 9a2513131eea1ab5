//! Country codes by ISO 3166-1 alpha-2.

/// The assigned codes, in order.
#[rustfmt::skip]
pub const COUNTRY_CODES: [&str; 249] = [
    "AD", "AE", "AF", "AG", "AI", "AL", "AM", "AO", "AQ", "AR", "AS", "AT", "AU", "AW", "AX", "AZ", "BA", "BB",
    "BD", "BE", "BF", "BG", "BH", "BI", "BJ", "BL", "BM", "BN", "BO", "BQ", "BR", "BS", "BT", "BV", "BW", "BY",
    "BZ", "CA", "CC", "CD", "CF", "CG", "CH", "CI", "CK", "CL", "CM", "CN", "CO", "CR", "CU", "CV", "CW", "CX",
    "CY", "CZ", "DE", "DJ", "DK", "DM", "DO", "DZ", "EC", "EE", "EG", "EH", "ER", "ES", "ET", "FI", "FJ", "FK",
    "FM", "FO", "FR", "GA", "GB", "GD", "GE", "GF", "GG", "GH", "GI", "GL", "GM", "GN", "GP", "GQ", "GR", "GS",
    "GT", "GU", "GW", "GY", "HK", "HM", "HN", "HR", "HT", "HU", "ID", "IE", "IL", "IM", "IN", "IO", "IQ", "IR",
    "IS", "IT", "JE", "JM", "JO", "JP", "KE", "KG", "KH", "KI", "KM", "KN", "KP", "KR", "KW", "KY", "KZ", "LA",
    "LB", "LC", "LI", "LK", "LR", "LS", "LT", "LU", "LV", "LY", "MA", "MC", "MD", "ME", "MF", "MG", "MH", "MK",
    "ML", "MM", "MN", "MO", "MP", "MQ", "MR", "MS", "MT", "MU", "MV", "MW", "MX", "MY", "MZ", "NA", "NC", "NE",
    "NF", "NG", "NI", "NL", "NO", "NP", "NR", "NU", "NZ", "OM", "PA", "PE", "PF", "PG", "PH", "PK", "PL", "PM",
    "PN", "PR", "PS", "PT", "PW", "PY", "QA", "RE", "RO", "RS", "RU", "RW", "SA", "SB", "SC", "SD", "SE", "SG",
    "SH", "SI", "SJ", "SK", "SL", "SM", "SN", "SO", "SR", "SS", "ST", "SV", "SX", "SY", "SZ", "TC", "TD", "TF",
    "TG", "TH", "TJ", "TK", "TL", "TM", "TN", "TO", "TR", "TT", "TV", "TW", "TZ", "UA", "UG", "UM", "US", "UY",
    "UZ", "VA", "VC", "VE", "VG", "VI", "VN", "VU", "WF", "WS", "YE", "YT", "ZA", "ZM", "ZW",
];

/// Common abbreviations that are not codes, each with the country's code.
const MISTAKES: [(&str, &str); 4] = [("UK", "GB"), ("EL", "GR"), ("USA", "US"), ("UAE", "AE")];

/// Returns the country code that `text` spells in any letter case: `DE` for `de`.
#[must_use]
pub fn country_code(text: &str) -> Option<&'static str> {
    let upper = || text.bytes().map(|byte| byte.to_ascii_uppercase());
    COUNTRY_CODES
        .binary_search_by(|code| code.bytes().cmp(upper()))
        .ok()
        .map(|index| COUNTRY_CODES[index])
}

/// The message for a text that is no country. It ends with `remedy`, unless the text is a common mistake.
pub(super) fn unknown_country(text: &str, remedy: &str) -> String {
    let shown: String = text.chars().take(64).flat_map(char::escape_debug).collect();
    match MISTAKES.iter().find(|(mistake, _)| mistake.eq_ignore_ascii_case(text)) {
        Some((_, code)) => format!("there is no country {shown}; did you mean {code}?"),
        None if text.is_empty() => format!("a country is empty; {remedy}"),
        None => format!("there is no country {shown}; {remedy}"),
    }
}
