//! The program `spalla`: the command line, which also starts a gateway (`spalla-node`) with its pages, the control plane and the demo.

pub mod cli;
