// Sends each line of its input as a message with libstrophe. LineSender.java describes the arguments and the output.
#include <poll.h>
#include <strophe.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

namespace {

xmpp_ctx_t *context;
bool isOnline = false;
bool hasEnded = false;
bool hasResumed = false;
bool isCounting = false;
bool isStopping = false;

int onMessage(xmpp_conn_t *, xmpp_stanza_t *message, void *) {
  char *body = xmpp_message_get_body(message);
  std::printf("received %s\n", body);
  xmpp_free(context, body);
  return 1;
}

void onEvent(xmpp_conn_t *, xmpp_conn_event_t event, int, xmpp_stream_error_t *, void *) {
  isOnline = event == XMPP_CONN_CONNECT;
  hasEnded = !isOnline;
  if (isOnline) std::puts(hasResumed ? "resumed" : "online");
}

// Only the library's log shows whether it has resumed. It reports the connection before <enabled/>, and counts only later stanzas.
void onLog(void *, xmpp_log_level_t, const char *, const char *text) {
  isCounting |= std::strstr(text, "<enabled") != nullptr;
  hasResumed |= std::string(text).find("<resumed") != std::string::npos;
}

void sendInput(xmpp_conn_t *connection, const char *recipient) {
  char line[200];
  for (pollfd input{0, POLLIN, 0}; isOnline && isCounting && !isStopping && poll(&input, 1, 0) > 0;) {
    if (std::scanf("%199[^\n]%*c", line) != 1) {
      isStopping = true;
      xmpp_disconnect(connection);
      return;
    }
    xmpp_stanza_t *message = xmpp_message_new(context, "chat", recipient, nullptr);
    xmpp_message_set_body(message, line);
    xmpp_send(connection, message);
    xmpp_stanza_release(message);
  }
}

// The library keeps a stanza for a resumption only after it has written it.
void reportUnwritten(xmpp_conn_t *connection) {
  while (char *stanza = xmpp_conn_send_queue_drop_element(connection, XMPP_QUEUE_OLDEST)) {
    if (const char *body = std::strstr(stanza, "<body>")) std::printf("abandoned %d\n", std::atoi(body + std::strlen("<body>")));
    xmpp_free(context, stanza);
  }
}

}  // namespace

int main(int count, char **arguments) {
  std::setbuf(stdin, nullptr);
  setlinebuf(stdout);
  std::signal(SIGPIPE, SIG_IGN);
  xmpp_initialize();
  xmpp_log_t log{onLog, nullptr};
  context = xmpp_ctx_new(nullptr, &log);
  xmpp_sm_state_t *state = nullptr;
  for (std::string server = arguments[3];; server = arguments[count - 1]) {
    xmpp_conn_t *connection = xmpp_conn_new(context);
    xmpp_conn_set_flags(connection, XMPP_CONN_FLAG_TRUST_TLS);
    xmpp_conn_set_jid(connection, arguments[1]);
    xmpp_conn_set_pass(connection, std::getenv("PASSWORD"));
    if (state) xmpp_conn_set_sm_state(connection, state);
    xmpp_handler_add(connection, onMessage, nullptr, "message", nullptr, nullptr);
    size_t colon = server.find(':');
    std::string host = server.substr(0, colon);
    hasEnded = xmpp_connect_client(connection, host.c_str(), std::stoi(server.substr(colon + 1)), onEvent, nullptr) != 0;
    while (!hasEnded) {
      xmpp_run_once(context, 10);
      sendInput(connection, arguments[2]);
    }
    if (isStopping) return 0;
    reportUnwritten(connection);
    state = xmpp_conn_get_sm_state(connection);
    xmpp_conn_release(connection);
    sleep(1);
  }
}
