#include "node/grpc_compat/library_log.h"

#include "absl/strings/str_cat.h"
#include "build_choices.h"
#include "core/base/check.h"

#if HENGE_GRPC_LOGS_BY_ABSEIL
#include "absl/log/globals.h"
#include "absl/log/initialize.h"
#include "absl/log/log_sink.h"
#include "absl/log/log_sink_registry.h"
#else
#include <google/protobuf/stubs/logging.h>
#include <grpc/support/log.h>
#endif

namespace henge {
namespace {

// OpenSSL's words for a certificate that can't be trusted, in gRPC's message. The message says neither whose
// certificate it is nor what is wrong with it.
constexpr char kUntrusted[] = "certificate verify failed";
constexpr char kUntrustedWhy[] =
    "a client or a member showed a certificate that has expired, or that no trusted authority has signed";

struct LibraryLogPlace {
  std::mutex mutex;
  LibraryLog* log = nullptr;  // protected by mutex
};

// Never destroyed: threads of gRPC may still write when the process ends.
LibraryLogPlace& TheLibraryLog() {
  static auto* const kPlace = new LibraryLogPlace;
  return *kPlace;
}

void PassOn(const char* library, const char* file, int line, const std::string& text) {
  const std::string_view path(file);
  const std::string name(path.substr(path.rfind('/') + 1));
  LibraryLogPlace& place = TheLibraryLog();
  std::lock_guard lock(place.mutex);
  if (place.log != nullptr) place.log->Write(library, absl::StrCat(name, ":", line), text);
}

#if HENGE_GRPC_LOGS_BY_ABSEIL

class LibrarySink final : public absl::LogSink {
 public:
  void Send(const absl::LogEntry& entry) override {
    const std::string file(entry.source_filename());
    const std::string text(entry.text_message());
    // gRPC reports a failed handshake only for information.
    if (entry.log_severity() < absl::LogSeverity::kWarning && text.find(kUntrusted) == std::string::npos) return;
    PassOn(file.find("protobuf/") == std::string::npos ? "grpc" : "protobuf", file.c_str(), entry.source_line(), text);
  }
};

// Abseil takes each of these steps only once in a process. The sink stays, as the place of the log does.
void HookLibraries() {
  static std::once_flag once;
  std::call_once(once, [] {
    absl::InitializeLog();
    absl::SetStderrThreshold(absl::LogSeverity::kFatal);
    absl::AddLogSink(new LibrarySink);
  });
}

#else

void OnGrpcMessage(gpr_log_func_args* message) { PassOn("grpc", message->file, message->line, message->message); }

void OnProtobufMessage(google::protobuf::LogLevel, const char* file, int line, const std::string& text) {
  PassOn("protobuf", file, line, text);
}

void HookLibraries() {
  gpr_set_log_function(OnGrpcMessage);
  google::protobuf::SetLogHandler(OnProtobufMessage);
}

#endif

}  // namespace

LibraryLog::LibraryLog(const Clock& clock, Tracer& tracer) : clock_(clock), tracer_(tracer) {
  LibraryLogPlace& place = TheLibraryLog();
  {
    std::lock_guard lock(place.mutex);
    HENGE_CHECK(place.log == nullptr);
    place.log = this;
  }
  HookLibraries();
}

LibraryLog::~LibraryLog() {
  LibraryLogPlace& place = TheLibraryLog();
  std::lock_guard lock(place.mutex);
  place.log = nullptr;
}

void LibraryLog::Write(const char* library, const std::string& place, const std::string& text) {
  // All failures of a handshake come from one place. A port scan must not hide this one.
  const bool untrusted = text.find(kUntrusted) != std::string::npos;
  {
    std::lock_guard lock(mutex_);
    if (!said_.MaySay(untrusted ? std::string(kUntrusted) : place, clock_.Now())) return;
  }
  if (untrusted) {
    tracer_.Event(Severity::kWarning, "CertificateRefused", {{"why", std::string(kUntrustedWhy)}, {"text", text}});
    return;
  }
  // A warning, whatever the library calls it: what matters to the node reaches it as a status too.
  tracer_.Event(Severity::kWarning, "LibraryMessage",
                {{"library", std::string(library)}, {"place", place}, {"text", text}});
}

}  // namespace henge
