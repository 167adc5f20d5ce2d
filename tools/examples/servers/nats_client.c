// A client for nats.toml: nats_client SERVER publish VALUE, or nats_client SERVER read.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <nats/nats.h>

static void require(natsStatus status, const char* what) {
  if (status == NATS_OK) return;
  fprintf(stderr, "cannot %s: %s\n", what, nats_GetLastError(NULL));
  _Exit(1);
}

int main(int argc, char** argv) {
  if (argc < 3) return fputs("usage: nats_client SERVER publish VALUE | SERVER read\n", stderr), 2;
  natsConnection* connection = NULL;
  jsCtx* stream = NULL;
  require(natsConnection_ConnectTo(&connection, argv[1]), "connect");
  require(natsConnection_JetStream(&stream, connection, NULL), "use JetStream");

  // This does nothing if the stream exists.
  jsStreamConfig config;
  jsStreamConfig_Init(&config);
  config.Name = "values";
  config.Replicas = 3;
  require(js_AddStream(NULL, stream, &config, NULL, NULL), "add the stream");

  // A read publishes too, and so learns where the stream ends now.
  const char* const value = argc > 3 ? argv[3] : "read";
  jsPubAck* ack = NULL;
  require(js_Publish(&ack, stream, "values", value, (int)strlen(value), NULL, NULL), "publish");
  printf("published as message %llu\n", (unsigned long long)ack->Sequence);
  for (uint64_t at = 1; strcmp(argv[2], "read") == 0 && at <= ack->Sequence; ++at) {
    natsMsg* message = NULL;
    require(js_GetMsg(&message, stream, "values", at, NULL, NULL), "read");
    printf("%.*s ", natsMsg_GetDataLength(message), natsMsg_GetData(message));
  }
  fflush(stdout);
  _Exit(0);
}
