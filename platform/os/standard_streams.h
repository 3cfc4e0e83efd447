// Standard input, output and error of this process.
#pragma once

namespace henge {

// A process may start with some of them closed, as by `2>&-`. The next files that it opens would take their numbers,
// and its messages would go into them. Gives each closed one a descriptor that can't be used in its direction, so that
// its use fails as before. To be called before the process opens any file, so before the initialisers of libraries.
void ReserveStandardStreams();

}  // namespace henge
