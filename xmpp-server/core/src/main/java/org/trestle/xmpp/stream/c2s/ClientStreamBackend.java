package org.trestle.xmpp.stream.c2s;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.UnauthenticatedClient;
import org.trestle.xmpp.stream.XmppStream;

/** The server functions that client streams depend on. Thread-safe. */
public interface ClientStreamBackend {

    /** Whether this server hosts accounts of this canonical domain. */
    boolean serves(String domain);

    /** Whether the node accepts logins. It does not while it has no quorum. */
    boolean accepting();

    /** Returns the host to which clients are redirected (RFC 6120 4.9.3.19), or null if this node accepts them. */
    @Nullable
    String redirectHost();

    SaslMechanisms mechanisms();

    /**
     * Returns the server's operations for SASL2 and Bind 2, or null if it does not offer them.
     */
    default @Nullable InlineBindOperations inlineSessions() {
        return null;
    }

    /**
     * Issues the credential of a client that has just authenticated, and starts to watch it.
     *
     * @param device the name of the client installation, or empty if the client has not identified itself
     * @param devicePassword the ID of the device password from which the login derives, or empty
     * @param revoked runs on any thread when the credential is revoked or its account is deleted
     */
    UnboundLogin login(BareJid account, String device, String devicePassword, Runnable revoked);

    /** Returns the listener for login events. */
    default LoginListener logins() {
        return LoginListener.NONE;
    }

    /**
     * Answers a request from an unauthenticated client, or returns null if the client must authenticate first. The
     * stage completes on any thread, and a failure is answered with {@code internal-server-error}.
     */
    default @Nullable CompletionStage<Stanza> answerPreAuth(String domain, Iq request, UnauthenticatedClient client) {
        return null;
    }

    /** Returns the account's stanza size limit in bytes. A value below the default limit has no effect. */
    default int maxStanzaBytes(BareJid account) {
        return 0;
    }

    /** Returns the stanzas to send to a client just before its resource binding result. */
    default List<Stanza> welcome(FullJid jid) {
        return List.of();
    }

    /**
     * Returns the stream features (RFC 6120 4.3.2) to advertise in addition to those that the stream layer negotiates.
     */
    default List<Element> features(boolean authenticated) {
        return List.of();
    }

    /**
     * Binds a resource for the account that has authenticated on this stream.
     *
     * @param resource the requested resource in canonical form, or null if the server should choose one
     * @return a stage that completes on any thread; a failure is answered with {@code internal-server-error}
     */
    CompletionStage<BindResult> bind(XmppStream stream, BareJid account, @Nullable String resource);

    /**
     * Resumes an earlier session on an authenticated stream (XEP-0198 5).
     *
     * @param id the resumption ID from {@code <enabled/>}
     * @param handled the number of stanzas that the client has handled
     * @return a stage that completes on the stream's event loop, which may have changed
     */
    CompletionStage<ResumeResult> resume(XmppStream stream, BareJid account, String id, int handled);
}
