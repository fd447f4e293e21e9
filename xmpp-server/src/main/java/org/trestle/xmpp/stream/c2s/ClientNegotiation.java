package org.trestle.xmpp.stream.c2s;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.StanzaReader;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.xml.Element;

/** The state that the {@link StreamFeature}s of one client stream share. Confined to the stream's event loop. */
final class ClientNegotiation {
    enum Phase {
        /** The server waits for a stream header. */
        HEADER,
        /** The server waits for STARTTLS or SASL. */
        UNAUTHENTICATED,
        /** The server waits for resource binding or resumption. */
        UNBOUND,
        /** The stream has a session. */
        BOUND
    }

    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private final ClientSettings settings;
    private final LoginPermitRequester admission;
    private final Supplier<List<Element>> features;

    private Phase phase = Phase.HEADER;
    private StanzaReader reader = StanzaReader.ofClient(null);
    private @Nullable String domain;
    private @Nullable String announced;
    private @Nullable BareJid account;
    /** The number of account deletions that this node had seen when the authentication started. */
    private long deletionsSeen;

    /** @param features supplies the stream features for the current state */
    ClientNegotiation(
            StreamLifecycleHandler stream,
            ClientStreamBackend host,
            ClientSettings settings,
            LoginPermitRequester admission,
            Supplier<List<Element>> features) {
        this.features = features;
        this.stream = stream;
        this.host = host;
        this.settings = settings;
        this.admission = admission;
    }

    Phase phase() {
        return phase;
    }

    /** Returns the stanza reader for the language of the current stream header. */
    StanzaReader reader() {
        return reader;
    }

    /** Returns the domain of the latest accepted stream header. */
    String domain() {
        if (domain == null) {
            throw new IllegalStateException("the client has not sent a valid header yet");
        }
        return domain;
    }

    /**
     * Returns the bare JID that the client has claimed in the {@code from} of its latest stream header. Returns null if
     * there is none, or if it belongs to a domain other than the stream's.
     */
    @Nullable
    String announcedAccount() {
        return announced != null && announced.endsWith("@" + domain) ? announced : null;
    }

    /** Returns the authenticated account, or null before authentication. */
    @Nullable
    BareJid account() {
        return account;
    }

    /**
     * Returns whether the client must use TLS. If the settings allow plaintext, they do so only for clients on this
     * host. A client behind a load balancer on this host does not count as local, because it may be anywhere.
     */
    boolean tlsRequired() {
        ConnectionPeer peer = stream.connectionPeer();
        return settings.tlsRequired() || !(peer.isLocal() || peer.client().isUnresolved());
    }

    /** Whether the client has yet to authenticate, and the connection is secure enough for that. */
    boolean mayAuthenticate() {
        return account == null && (stream.secured() || !tlsRequired());
    }

    /** Records a valid stream header. */
    void opened(String requestedDomain, @Nullable String lang, @Nullable String from) {
        announced = from == null || from.indexOf('/') < 0 ? from : from.substring(0, from.indexOf('/'));
        domain = requestedDomain;
        reader = StanzaReader.ofClient(lang);
        phase = account == null ? Phase.UNAUTHENTICATED : Phase.UNBOUND;
    }

    /**
     * Records the number of account deletions so far. Must be called before credentials are read, so that
     * {@link #closeIfDeleted} detects every later deletion.
     */
    void authenticationStarted() {
        deletionsSeen = host.accountDeletions();
    }

    void authenticated(SaslStep.Success success) {
        account = BareJid.of(success.username(), domain());
        // The account may have been deleted during this login. A login against an external user directory can do that
        // itself, if the name used to belong to another user. If the client's password belongs to the account that
        // exists now, ignore the deletion.
        long deletions = host.accountDeletions();
        if (host.isDeletedSince(account, deletionsSeen) && host.mechanisms().isCurrent(domain(), success)) {
            deletionsSeen = deletions;
        }
        phase = Phase.UNBOUND;
        stream.authenticated(success.until(), success.byToken());
        stream.largestStanza(host.maxStanzaBytes(account));
    }

    /** Sends the stream features without a stream restart, as SASL2 requires (XEP-0388 2.6.1). */
    void sendFeatures() {
        stream.sendFeatures(features.get());
    }

    /** Records that the stream has a new or a resumed session. */
    void bound() {
        phase = Phase.BOUND;
        admission.established();
    }

    /** Finishes the successful negotiation of a feature, and restarts the stream if the feature requires it. */
    void completed(StreamFeature feature) {
        if (feature.restartsStream()) {
            phase = Phase.HEADER;
            stream.restart();
        }
    }

    /**
     * Closes the stream if its account has been deleted since authentication started, and returns whether it did.
     * Deleting an account ends only the sessions that exist at that moment, so a stream that is still negotiating needs
     * this check.
     */
    boolean closeIfDeleted() {
        boolean deleted = account != null && host.isDeletedSince(account, deletionsSeen);
        if (deleted) {
            stream.close(StreamError.of(StreamError.Condition.NOT_AUTHORIZED, "this account was removed"));
        }
        return deleted;
    }
}
