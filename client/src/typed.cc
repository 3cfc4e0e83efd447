// The part of henge/typed.h that is no template.
#include "henge/typed.h"

#include <future>
#include <utility>

#include "client/src/impl.h"
#include "core/base/status_macros.h"

namespace henge::sdk {

absl::Status GetInto(const Client& client, std::string_view key, const CallOptions& options,
                     const std::function<absl::Status(ReadResult)>& take) {
  auto& parts = ClientParts::Of(client);
  HENGE_RETURN_IF_ERROR(parts.CheckMayBlock());
  BlockingOperation operation = parts.Begin("get", options.bucket);
  if (!operation.is_admitted()) return operation.EndWith(ClientClosed());
  auto promise = std::make_shared<std::promise<absl::StatusOr<ReadResult>>>();
  CallPtr call = parts.NewCall(ClientOp::kGet, key, options);
  call->read_done = [promise](absl::StatusOr<ReadResult> read) { promise->set_value(std::move(read)); };
  parts.dispatcher().Start(std::move(call));
  absl::StatusOr<ReadResult> read = promise->get_future().get();
  return operation.EndWith(read.ok() ? take(*std::move(read)) : read.status());
}

}  // namespace henge::sdk
