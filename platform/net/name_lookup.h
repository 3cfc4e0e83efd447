// How this process finds the addresses of other machines.
#pragma once

namespace henge {

// Makes gRPC look names up by the C library, as other programs do. So /etc/nsswitch.conf counts. gRPC's own resolver
// also asks DNS about names that /etc/hosts has. While the DNS server is silent, no connection to such a name succeeds.
//
// Call it at the start of main(): it sets a variable of the environment, unless that is set already.
void LookNamesUpBySystem();

}  // namespace henge
