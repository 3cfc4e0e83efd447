// Finds the keys for S3: in the setting's file, the environment, a web identity, the file of AWS's tools, or at the
// agent of a container.
//
// Owned by the S3 store, on its thread. Files are read again for each request, so that new keys count at once.
#pragma once

#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "platform/s3/http_client.h"
#include "platform/s3/s3_settings.h"
#include "platform/s3/s3_signature.h"

namespace henge {

class AwsCredentials {
 public:
  AwsCredentials(HttpClient& http, VariableReader variable) : http_(http), variable_(std::move(variable)) {}

  // No error cites a secret. UNAVAILABLE may pass.
  absl::StatusOr<AwsKeys> Find(const S3Place& place);
  // The store says that the temporary keys have expired.
  void Forget() { renew_at_ = expiry_ = absl::InfinitePast(); }

 private:
  absl::StatusOr<AwsKeys> ReadProfile(const std::string& path) const;
  // The temporary keys. If they are due, it first calls `renew`, which is one of the next two.
  absl::StatusOr<AwsKeys> KeysOfRole(absl::FunctionRef<absl::Status()> renew);
  absl::Status AssumeRole(const S3Place& place, const std::string& token_file);
  absl::Status AskContainerAgent(const std::string& url);
  absl::Status KeepKeys(AwsKeys keys, const std::string& expiration, const std::string& source);

  HttpClient& http_;
  const VariableReader variable_;
  AwsKeys of_role_;
  absl::Time renew_at_ = absl::InfinitePast();
  absl::Time expiry_ = absl::InfinitePast();
};

}  // namespace henge
