//! The commands of a device, and tests of those that open nothing.

use super::declared::require_device;
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use spalla_api::devices::commands::{CommandTested, DeviceCommandRow, ListDeviceCommands, TestDeviceCommand};
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_engine::Command;
use spalla_engine::doors::control::opening_command;
use spalla_engine::doors::device_test::{ANSWER_TIME_MAX_MS, is_testable, require_normal_operation};
use spalla_engine::emergencies::evacuation::evacuations;
use spalla_shared::id::GroupId;
use std::time::Duration;

/// Until the deadline of the command, and for its record.
const WAIT_MAX: Duration = Duration::from_millis(ANSWER_TIME_MAX_MS + 2_000);

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(test)
}

async fn list(app: App, ListDeviceCommands { site, name }: ListDeviceCommands) -> Result<Read<Vec<DeviceCommandRow>>, ApiError> {
    let device = require_device(&app, &site, &name)?;
    let profile = app.group.state().read().profile(&device.profile).cloned();
    // The flow `open-door` takes no other names.
    let opening = profile.as_deref().and_then(opening_command).map(|(name, _)| name).filter(|name| matches!(&**name, "open" | "unlock"));
    let commands = profile.iter().flat_map(|profile| &profile.capabilities).flat_map(|capability| &capability.commands);
    let rows = commands.map(|(name, spec)| {
        let sent_by = match () {
            () if is_testable(name, spec.class) => "test",
            () if opening.as_ref() == Some(name) => "open-door",
            () => "flow",
        };
        DeviceCommandRow { name: name.to_string(), sent_by: sent_by.into() }
    });
    Ok(app.read(rows.collect()))
}

async fn test(app: App, principal: Principal, request: TestDeviceCommand) -> Result<Data<CommandTested>, ApiError> {
    let device = require_device(&app, &request.site, &request.name)?.id;
    {
        // The group of the building does not know what flows of the mesh hold.
        let mesh = app.group.state().read();
        require_normal_operation(&mesh, &device)?;
        if evacuations(&mesh).contains_key(&device.site()) {
            return Err(ApiError::new(ErrorCode::Conflict, "the building is being evacuated; test its devices after the all-clear"));
        }
    }
    let group = app.local_group(&GroupId::of_site(&device.site()))?;
    let command = Command::TestDevice { device, command: request.body.command.into(), by: principal.actor };
    let index = propose_to(&group, command).await?.0.index;
    let ended = async {
        let is_open = || group.state().read().open_effects().any(|effect| effect.id.index == index);
        let mut applied = group.applied();
        while *applied.borrow_and_update() < index || is_open() {
            applied.changed().await.ok()?;
        }
        let (end, mut written) = (group.state().read().applied_index(), app.history.written());
        while app.history.last_index(group.id().clone()).await.ok()? < end {
            written.changed().await.ok()?;
        }
        Some(())
    };
    let _ = tokio::time::timeout(WAIT_MAX, ended).await;
    Ok(Data { data: CommandTested { index } })
}
