package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.List;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Direct messages between TLS clients, each of which has at most one message in flight. */
final class ChatWorkload extends LoadLevelSweepWorkload {

    ChatWorkload(ConferenceOptions options) {
        super(options, options.chatClients(), options.chatWarmUpSeconds());
    }

    @Override
    public String title() {
        return "Chat";
    }

    @Override
    List<OneToOneChatTraffic> open(LoadGenerator generator, XmppBenchmarkServer server, int first, int count)
            throws IOException {
        return OneToOneChatTraffic.ring(generator, generator.login(ClientEndpoint.tcp(server), count));
    }
}
