//! Reads the holidays and the doors that an existing site has as files. The caller declares them with `apply`.

use crate::Access::Needs;
use crate::content::File;
use crate::lists::{ListRemark, Sheet};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::resource::Holiday;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Reads holidays from a calendar (.ics), a workbook (.xlsx), a CSV or a JSON file. Changes nothing.
    ReadHolidayList {
        route: POST "/api/v1/holiday-lists",
        query: HolidayListQuery,
        body: File,
        response: Data<HolidayList>,
        errors: { 400: "The file cannot be read, or has too many holidays" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Reads a list of doors from a workbook (.xlsx), a CSV or a JSON file, and guesses what its columns mean. Changes nothing.
    ReadDoorSheet {
        route: POST "/api/v1/door-sheets",
        body: File,
        response: Data<Sheet>,
        errors: { 400: "The file cannot be read, has no rows, or has too many" },
        access: Needs(Verb::Devices, Scope::Mesh),
    }
}

/// As in the schema of a holiday calendar.
pub const HOLIDAYS_MAX: usize = 500;
/// With two readers each, they are one deploy.
pub const DOORS_MAX: usize = 300;

/// The fields of a list of doors, and the headings that installers give them.
pub const DOOR_COLUMNS: [(&str, &str); 8] = [
    ("title", "Door|Door name|Name|Title|Description|Opening|Tür|Türname|Türbezeichnung|Bezeichnung"),
    ("number", "Door number|Door no|Door ID|ID|Number|No|Mark|Türnummer|Tür-Nr|Nummer|Nr"),
    ("site", "Building|Site|Gebäude|Standort"),
    ("zone", "Zone|Floor|Level|Etage|Geschoss"),
    ("lock", "Lock|Lock type|Locking device|Strike|Schloss|Schlosstyp|Türöffner"),
    ("reader", "Reader|Reader type|Entry reader|Reader in|Card reader|Leser|Lesertyp|Kartenleser"),
    ("exit_reader", "Exit reader|Reader out|Ausgangsleser"),
    ("bridge", "Bridge|Coordinator|Hub"),
];

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct HolidayListQuery {
    /// For events whose times are in UTC. Default: that of the building of the gateway.
    pub time_zone: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct HolidayList {
    /// As in the resource `holiday-calendar`.
    #[schema(value_type = Vec<Object>)]
    pub holidays: Vec<Holiday>,
    /// The rows and events that gave no holiday, each with the reason.
    pub left_out: Vec<String>,
    pub remarks: Vec<ListRemark>,
}
