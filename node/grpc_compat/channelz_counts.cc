#include "node/grpc_compat/channelz_counts.h"

#include <grpc/grpc.h>
#include <grpc/support/alloc.h>

#include <string>

#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "build_choices.h"

namespace henge {

#if HENGE_CHANNELZ_WATCH

namespace {

// Takes over a text of channelz. No text, as for a connection that has ended, gives an empty object.
nlohmann::json ReportOf(char* text) {
  if (text == nullptr) return nlohmann::json::object();
  nlohmann::json report = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  gpr_free(text);
  return report.is_object() ? report : nlohmann::json::object();
}

// channelz writes its numbers as texts, and leaves out those that are 0.
int64_t NumberIn(const nlohmann::json& field) {
  int64_t number = 0;
  return field.is_string() && absl::SimpleAtoi(field.get_ref<const std::string&>(), &number) ? number : 0;
}

TcpEnd EndIn(nlohmann::json& field) {
  nlohmann::json& address = field["tcpip_address"];
  TcpEnd end;
  if (!address.is_object() || !absl::Base64Unescape(address.value("ip_address", ""), &end.ip)) return {};
  end.port = address.value("port", uint16_t{0});
  return end;
}

class ChannelzCounts final : public CallCounts {
 public:
  explicit ChannelzCounts(int64_t server) : server_(server) {}

  int64_t Unfinished() override {
    nlohmann::json report = ReportOf(grpc_channelz_get_server(server_));
    nlohmann::json& data = report["server"]["data"];
    return NumberIn(data["callsStarted"]) - NumberIn(data["callsSucceeded"]);
  }

  std::vector<ConnectionCalls> ByConnection() override {
    std::vector<ConnectionCalls> connections;
    for (int64_t id = 0;;) {
      nlohmann::json page = ReportOf(grpc_channelz_get_server_sockets(server_, id + 1, /*max_results=*/0));
      for (nlohmann::json& named : page["socketRef"]) {
        id = NumberIn(named["socketId"]);
        nlohmann::json report = ReportOf(grpc_channelz_get_socket(id));
        nlohmann::json& socket = report["socket"];
        nlohmann::json& data = socket["data"];
        const int64_t unfinished = NumberIn(data["streamsStarted"]) - NumberIn(data["streamsSucceeded"]);
        connections.push_back({.id = id,
                               .ends = {EndIn(socket["local"]), EndIn(socket["remote"])},
                               .unfinished = unfinished,
                               .open = unfinished - NumberIn(data["streamsFailed"]),
                               .messages = NumberIn(data["messagesReceived"])});
      }
      if (page["socketRef"].empty() || page.contains("end")) return connections;
    }
  }

 private:
  const int64_t server_;
};

}  // namespace

std::unique_ptr<CallCounts> CountsOfNewestServer() {
  // The ids grow with each server, and the pages are in their order.
  for (int64_t id = 0;;) {
    nlohmann::json page = ReportOf(grpc_channelz_get_servers(id + 1));
    for (nlohmann::json& server : page["server"]) id = NumberIn(server["ref"]["serverId"]);
    if (page["server"].empty() || page.contains("end")) return std::make_unique<ChannelzCounts>(id);
  }
}

#else

std::unique_ptr<CallCounts> CountsOfNewestServer() { return nullptr; }

#endif

}  // namespace henge
