mod building;
mod controller_holds;
mod doors;
mod evacuation;
mod lockdowns;
mod ready_profiles;
mod safety_rules;
mod two_buildings;
