package org.trestle.xmpp.session.binding;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.policy.ConflictPolicy;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.InlineBindHandler;
import org.trestle.xmpp.session.StreamNegotiationHooks;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.InlineBindOperations;

/** Chooses the resources of Bind 2 (XEP-0386), and enables the inline features of new sessions. Thread-safe. */
final class InlineBinder implements InlineBindOperations {
    private static final int MAX_TAG_CHARS = 64;

    /** Binds a resource, subject to the node's admission limits. */
    interface BindOperation {
        CompletionStage<BindResult> bind(XmppStream stream, BareJid account, String resource, ConflictPolicy policy);
    }

    private final ClusterSessionDirectory directory;
    private final StreamNegotiationHooks features;
    private final Duration idleTimeout;
    private final BindOperation binder;
    private final RandomIdGenerator names = new RandomIdGenerator();

    InlineBinder(
            ClusterSessionDirectory directory,
            StreamNegotiationHooks features,
            Duration idleTimeout,
            BindOperation binder) {
        this.directory = directory;
        this.features = features;
        this.idleTimeout = idleTimeout;
        this.binder = binder;
    }

    @Override
    public List<String> bindFeatures() {
        return features.inlineBindFeatures();
    }

    @Override
    public Duration idleTimeout() {
        return idleTimeout;
    }

    /**
     * Binds a resource that is derived from the client's user agent ID. A client installation thus always gets the same
     * resource, and its new session replaces its earlier one regardless of the conflict policy. If the earlier session
     * was bound with a different tag, its resource is reused, so that it is replaced too.
     */
    @Override
    public CompletionStage<BindResult> bind(
            XmppStream stream, BareJid account, String tag, @Nullable String userAgentId) {
        String client = userAgentId == null ? names.of(8) : FastTokenStore.clientName(account.toString(), userAgentId);
        String resource = directory.bindings(account.toString()).stream()
                .map(Binding::resource)
                .filter(bound -> bound.equals(client) || bound.endsWith("/" + client))
                .findFirst()
                .orElseGet(() -> resource(account, tag, client));
        return binder.bind(stream, account, resource, ConflictPolicy.REPLACE);
    }

    /**
     * Builds a resource of the form {@code tag/client} from the Bind 2 tag and the client's identifier. The tag is only
     * a human-readable hint, so it is omitted if it is too long or not valid in a resource.
     */
    private static String resource(BareJid account, String tag, String client) {
        try {
            return tag.isEmpty() || tag.length() > MAX_TAG_CHARS
                    ? client
                    : account.withResource(tag + "/" + client).resource();
        } catch (IllegalArgumentException invalid) {
            return client;
        }
    }

    @Override
    public CompletionStage<List<Element>> enableFeatures(StreamListener listener, Element request) {
        ClientSession session = (ClientSession) listener;
        List<Element> answers = new ArrayList<>();
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (InlineBindHandler handler : features.inlineBindHandlers()) {
            steps = steps.thenComposeAsync(
                    done -> session.isClosed()
                            ? CompletableFuture.<Void>completedFuture(null)
                            : handler.apply(session, request).thenAccept(answers::addAll),
                    session::onLoop);
        }
        return steps.thenApply(done -> answers);
    }

    @Override
    public void sendCounted(StreamListener listener, List<Stanza> stanzas) {
        ClientSession session = (ClientSession) listener;
        if (stanzas.isEmpty() || session.isClosed()) {
            return;
        }
        for (Stanza stanza : stanzas) {
            // A stanza from the account's bare JID is a carbon copy. Mark it as a copy, so that it is not rerouted if
            // the client never acknowledges it.
            boolean copy = session.address().bareJid().equals(stanza.from());
            session.management().write(stanza, null, copy, StanzaOrigin.none());
        }
        session.writable(); // Resume any senders that were paused while these stanzas were queued.
    }

    @Override
    public FullJid addressOf(StreamListener session) {
        return ((ClientSession) session).address();
    }
}
