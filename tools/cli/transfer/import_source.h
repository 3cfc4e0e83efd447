// Where the records of an import come from: a file, or a running Redis. One thread uses it; any may call Place().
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

  // Once.
  virtual absl::Status Read(const RecordSink& sink) = 0;

  virtual std::string format_name() const = 0;
  // Whether the buckets that it names are just the numbers of Redis databases.
  virtual bool has_databases() const = 0;
  // The paths of what it reads, unless that is standard input or a server.
  virtual std::vector<std::string> files() const { return {}; }
  // Where a record stands, for messages: "line 3" or "entry 3".
  virtual std::string Place(uint64_t number) const = 0;
  // The number of the last record.
  virtual uint64_t position() const = 0;
  // 0..1 of the whole; negative if unknown.
  virtual double share() const = 0;
  // Remarks for the user on how the records were read.
  virtual std::vector<std::string> notes() const = 0;
  // The libraries of Redis functions that Read() has found.
  virtual std::vector<std::string> libraries() const = 0;
};

}  // namespace henge::cli
