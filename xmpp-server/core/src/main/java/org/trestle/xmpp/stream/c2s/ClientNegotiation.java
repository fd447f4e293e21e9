package org.trestle.xmpp.stream.c2s;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.FastLogin;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLifecycleHandler;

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
    private @Nullable UnboundLogin login;
    /** Whether the client has asked to resume a session, which can move the stream to another event loop. */
    private volatile boolean resuming;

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
     * Issues the credential for a successful SASL exchange. Returns false if the client's password or token was revoked
     * during the exchange. Any later revocation covers the credential itself.
     */
    boolean issueCredential(String mechanism, SaslStep.Success success, @Nullable FastLogin fast) {
        BareJid jid = BareJid.of(success.username(), domain());
        stopWatchingLogin();
        UnboundLogin issued = host.login(
                jid,
                fast == null ? "" : fast.device(jid.toString()),
                DevicePassword.idOf(success.passwordVersion()),
                this::onRevoked);
        login = issued;
        stream.credential(issued.credential(), mechanism.equals("PLAIN") || mechanism.startsWith("SCRAM-"));
        return (success.passwordVersion().isEmpty() || host.mechanisms().isCurrent(domain(), success))
                && (fast == null || !fast.isTokenRevoked(jid.toString()));
    }

    /** Closes a waiting stream. One that may be changing its event loop is checked by its next step instead. */
    private void onRevoked() {
        stream.later(() -> {
            if (!resuming) {
                closeIfRevoked();
            }
        });
    }

    void resumptionStarted() {
        resuming = true;
    }

    void resumptionFailed() {
        resuming = false;
    }

    boolean isResuming() {
        return resuming;
    }

    void stopWatchingLogin() {
        if (login != null) {
            login.close();
        }
    }

    void authenticated(SaslStep.Success success) {
        account = BareJid.of(success.username(), domain());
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
        stopWatchingLogin(); // The session is in the directory now, and is watched instead.
        admission.established();
    }

    /** Finishes the successful negotiation of a feature, and restarts the stream if the feature requires it. */
    void completed(StreamFeature feature) {
        if (feature.restartsStream()) {
            phase = Phase.HEADER;
            stream.restart();
        }
    }

    /** Closes the stream if its login was revoked before it had a session, and returns whether it did. */
    boolean closeIfRevoked() {
        StreamError error = login == null ? null : login.revocation();
        if (error != null) {
            stream.close(error);
        }
        return error != null;
    }
}
