package org.trestle.feature.admin;

import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.accounts.Account;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Sends an announcement to all online users on all nodes, but not to guests and services. It is a headline from the user's domain, so it is never
 * stored offline (RFC 6121 5.2.2).
 */
final class Announcer {
    /** The number of recipients per event loop task, which bounds the delay for other connections on that loop. */
    static final int BATCH_SIZE = 100;

    private final FeatureContext context;
    private final FeatureServices services;

    Announcer(FeatureContext context) {
        this.context = context;
        this.services = context.services();
    }

    /** Completes with the number of accounts once the message has been routed to all of them. */
    CompletionStage<Integer> announce(String text) {
        return AdminScans.run(() -> services.accounts().list().stream()
                        .map(Account::jid)
                        .filter(jid ->
                                !services.cluster().directory().bindings(jid).isEmpty())
                        .map(BareJid::of)
                        .filter(account -> !context.isInfrastructure(account))
                        .toList())
                .thenCompose(online -> {
                    CompletableFuture<Integer> done = new CompletableFuture<>();
                    sendBatch(online.iterator(), online.size(), text, done);
                    return done;
                });
    }

    private void sendBatch(Iterator<BareJid> left, int all, String text, CompletableFuture<Integer> done) {
        List<ConnectedPeer> here = List.copyOf(services.endpoints().all());
        if (!left.hasNext() || here.isEmpty()) {
            done.complete(all);
            return;
        }
        here.get(0).loop().execute(() -> {
            Element body = Element.of("body", Namespaces.CLIENT).text(text).build();
            for (int i = 0; i < BATCH_SIZE && left.hasNext(); i++) {
                BareJid account = left.next();
                context.router()
                        .route(Message.of(Message.Type.HEADLINE, Jid.of(account.domain()), account, body), null);
            }
            sendBatch(left, all, text, done);
        });
    }
}
