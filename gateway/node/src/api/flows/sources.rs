//! The text of a deployed flow, for its author.

use crate::api::{App, Routes};
use spalla_api::flows::versions::{FlowSource, ShowFlowSource};
use spalla_api::{ApiError, Read};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::Resource;

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(app: App, ShowFlowSource { namespace, name, version }: ShowFlowSource) -> Result<Read<FlowSource>, ApiError> {
    let key = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
    let flow = app.group.state().read().flow(&key).cloned();
    let flow =
        flow.ok_or_else(|| ApiError::not_found(format!("flow `{key}` is not deployed; list deployed flows with `spalla flow list`")))?;
    let of_library = || {
        let item = spalla_library::find(&key.full_name())?;
        matches!(item.resource()?, Resource::Flow(ready) if ready.document == flow.document).then(|| item.text())
    };
    let original = flow.source.as_deref().map(str::to_owned).or_else(of_library);
    let is_original = original.is_some();
    Ok(app.read(FlowSource { text: original.unwrap_or_else(|| spalla_shared::yaml::text(&(&flow.document).into())), is_original }))
}
