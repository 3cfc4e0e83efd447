#include "tools/cli/common/libraries.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {

std::vector<std::string> TextsOfLibraries(const RedisValue& list) {
  std::vector<std::string> texts;
  for (const RedisValue& library : list.elements) {
    for (size_t at = 1; at < library.elements.size(); at += 2) {
      if (library.elements[at - 1].text == "library_code") texts.push_back(library.elements[at].text);
    }
  }
  return texts;
}

absl::StatusOr<std::vector<std::string>> FetchLibraries(Context& context, const Client& client) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  if (ring.state().FindBucket(kFunctionBucket) == nullptr) return std::vector<std::string>();
  const Redis redis(client, {.bucket = kFunctionBucket, .timeout = context.flags().timeout});
  const RedisResult list = redis.Execute({"FUNCTION", "LIST", "WITHCODE"});
  if (absl::IsPermissionDenied(list.status)) {
    context.Say(absl::StrCat("the functions are left out: ", list.status.message()));
    return std::vector<std::string>();
  }
  HENGE_RETURN_IF_ERROR(list.status);
  return TextsOfLibraries(list.value());
}

absl::Status StoreLibraries(Context& context, const Client& client, const std::vector<std::string>& texts,
                            bool replaces) {
  constexpr size_t kShownBytesMax = 60;
  // Any typed bucket will do, since all typed buckets share the same libraries of Redis functions.
  const std::string bucket = context.flags().bucket_given ? context.flags().bucket : "";
  const Redis redis(client, {.bucket = bucket, .timeout = context.flags().timeout});
  size_t stored = 0;
  for (const std::string& text : texts) {
    std::vector<std::string> command = {"FUNCTION", "LOAD", text};
    if (replaces) command.insert(command.end() - 1, "REPLACE");
    const absl::Status status = redis.Execute(command).status;
    if (!replaces && absl::StrContains(status.message(), "' already exists")) continue;
    if (!status.ok()) {
      return {status.code(), absl::StrCat("the library '", OneLine(text.substr(0, text.find('\n')), kShownBytesMax),
                                          "' was not stored: ", status.message())};
    }
    ++stored;
  }
  if (stored > 0)
    context.Say(absl::StrCat("stored ", stored, stored == 1 ? " library" : " libraries", " of functions"));
  return absl::OkStatus();
}

}  // namespace henge::cli
