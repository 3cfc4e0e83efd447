// Makes the calls of behaviours.toml with the C++ SDK. Its input has the failover timeout in milliseconds, and then a
// line for each call: "CALL BUCKET KEY TIMEOUT_MS".
#include <iostream>
#include <string>

#include "henge/client.h"
#include "henge/redis.h"

namespace {

template <class Result>
std::string Ending(const Result& result) {
  if (result.ok()) return "ok";
  return (result.outcome == henge::Outcome::kUnknown ? "unknown " : "not-applied ") +
         absl::StatusCodeToString(result.status.code());
}

std::string Call(henge::Client& client, const std::string& call, const std::string& key, henge::CallOptions options) {
  if (call == "get") {
    henge::WriteResult read;
    read.status = client.Get(key, options).status();
    read.outcome = henge::Outcome::kNotApplied;
    return Ending(read);
  }
  options.blind = call == "blind-put";
  if (call == "put" || options.blind) return Ending(client.Put(key, "2", {}, options));
  if (call == "delete") return Ending(client.Delete(key, {}, options));
  if (call == "increment") return Ending(client.Increment(key, 1, options));
  if (call == "put-if-absent") return Ending(client.PutIf(key, "2", henge::WriteCondition::Absent(), options));
  if (call == "put-twice") {
    henge::CallOptions blind = options;
    blind.blind = true;
    return Ending(client.Put(key, "3", client.Put(key, "2", {}, blind).context, options));
  }
  if (call == "put-if-unchanged") {
    const std::string context = client.Get(key, options).value_or(henge::ReadResult()).context;
    return Ending(client.PutIf(key, "2", henge::WriteCondition::Unchanged(context), options));
  }
  if (call == "append") {
    const auto append = [](const henge::ReadResult& now) { return henge::Change::Write(now.values.at(0) + "+"); };
    return Ending(client.Update(key, append, nullptr, options));
  }
  if (call == "append-to-1") {
    const auto append = [](const henge::ReadResult& now) {
      return now.values.at(0) == "1" ? henge::Change::Write("1+") : henge::Change::Nothing();
    };
    return Ending(client.Update(key, append, nullptr, options));
  }
  return Ending(henge::Redis(client, {.bucket = options.bucket, .timeout = options.timeout}).Execute({call, key}));
}

}  // namespace

int main(int argc, char** argv) {
  henge::ClientOptions settings;
  int milliseconds = 0;
  std::cin >> milliseconds;
  settings.retry.patience = henge::Millis(milliseconds);
  auto client = henge::Client::Connect(argc == 2 ? argv[1] : "", settings);
  std::cout << client.status() << '\n' << std::flush;
  henge::CallOptions options;
  for (std::string call, key; client.ok() && std::cin >> call >> options.bucket >> key >> milliseconds;) {
    options.timeout = henge::Millis(milliseconds);
    std::cout << Call(*client, call, key, options) << '\n' << std::flush;
  }
  return client.ok() ? 0 : 1;
}
