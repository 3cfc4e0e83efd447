// Brings the messages of gRPC and Protobuf into the log; they would otherwise go to standard error as they are.
//
// Both libraries call a plain function, which finds this object through a static variable. There is therefore at most
// one at a time. Owned by the main thread.
#pragma once

#include <mutex>
#include <string>

#include "core/runtime/clock.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/tracer.h"

namespace henge {

class LibraryLog {
 public:
  LibraryLog(const Clock& clock, Tracer& tracer);
  // Later messages are dropped.
  ~LibraryLog();
  LibraryLog(const LibraryLog&) = delete;
  LibraryLog& operator=(const LibraryLog&) = delete;

  // `place` is the library's source file and line; each place is logged once a minute. Connections that were refused
  // for their certificate have an event of their own, CertificateRefused. Any thread.
  void Write(const char* library, const std::string& place, const std::string& text);

 private:
  const Clock& clock_;
  Tracer& tracer_;
  std::mutex mutex_;
  RepeatGuard said_;  // protected by mutex_
};

}  // namespace henge
