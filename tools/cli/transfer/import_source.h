// The source of an import's records: a file, or a running Redis. One thread uses a source, but any thread may call
// Place().
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

class ImportSource {
 public:
  virtual ~ImportSource() = default;

  // Passes all records to `sink`. Call it only once.
  virtual absl::Status Read(const RecordSink& sink) = 0;

  virtual std::string format_name() const = 0;
  // Returns whether the source consists of numbered Redis databases rather than of named buckets.
  virtual bool has_databases() const = 0;
  // Returns the paths of the files that the source reads. The list is empty for standard input or a server.
  virtual std::vector<std::string> files() const { return {}; }
  // Returns where a record stands, for messages, as in "line 3" or "entry 3".
  virtual std::string Place(uint64_t number) const = 0;
  // Returns the number of the last record read.
  virtual uint64_t position() const = 0;
  // Returns the fraction of the source that has been read, from 0 to 1, or a negative number if that is unknown.
  virtual double share() const = 0;
  // Returns remarks for the user on how the records were read.
  virtual std::vector<std::string> notes() const = 0;
  // Returns the libraries of Redis functions that Read() found.
  virtual std::vector<std::string> libraries() const = 0;
};

}  // namespace henge::cli
