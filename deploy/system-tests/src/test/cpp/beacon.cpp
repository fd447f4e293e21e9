// A gloox component with the library's defaults; see BeaconProgram.java.
#include <gloox/component.h>
#include <gloox/message.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <string>
#include <thread>

using namespace std::chrono;

static long long nowMillis() {
    return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

int main(int, char **arguments) {
    const std::string port = arguments[1], domain = arguments[2], user = arguments[3], machine = arguments[4];
    std::signal(SIGPIPE, SIG_IGN); // gloox leaves this to the program, and systemd does it for every service.
    for (;; std::this_thread::sleep_for(seconds(1))) {
        gloox::Component component(gloox::XMLNS_COMPONENT_ACCEPT, "127.0.0.1", domain, std::getenv("SECRET"), std::stoi(port));
        if (!component.connect(false)) {
            continue;
        }
        long long since = 0, last = 0;
        while (component.recv(50000) == gloox::ConnNoError) {
            if (component.authed() && nowMillis() - last >= 200) {
                last = nowMillis();
                since = since == 0 ? last : since;
                gloox::Message beacon(gloox::Message::Headline, gloox::JID(user), machine + " " + std::to_string(since));
                beacon.setFrom(gloox::JID(domain));
                component.send(beacon);
            }
        }
    }
}
