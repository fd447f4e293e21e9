package org.trestle.xmpp.session;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.CsiQueue;
import org.trestle.xmpp.stream.ConferenceUrlParameters;

/** What features know of the session of one bound resource. The methods run on its event loop, unless they are marked as thread-safe. */
public interface UserSession extends ConnectedPeer {
    @Override
    FullJid address();

    /** Returns the URL parameters and the verified token of the login; they move with the session. Thread-safe. */
    ConferenceUrlParameters query();

    /** Returns the login that this session was derived from. */
    LoginCredential credential();

    /** Returns whether the current stream was authenticated with the account's own password, which is also valid for the console. */
    boolean isPasswordLogin();

    /** Returns the last broadcast presence, or null if the session is not available. */
    @Nullable
    Presence presence();

    SessionPresence presenceState();

    /** Returns the output for stanzas that the server derives from its state. */
    PacedOutput pacedOutput();

    /** Delivers a stanza of the server that is meant for this session only, and is not rerouted if the session ends. */
    void deliverWithoutRerouting(Stanza stanza);

    /** Returns whether this guest or anonymous user owes an address an IQ response, and counts one as sent. */
    boolean consumeRequestFrom(Jid requester);

    /** Returns the value of an attribute, or its default. */
    <T> T get(SessionAttribute<T> attribute);

    /** Sets an attribute and replicates it. */
    <T> void set(SessionAttribute<T> attribute, T value);

    /** Installs a client state indication queue, or removes it if null. Stanzas in the previous queue are sent. */
    void setCsiQueue(@Nullable CsiQueue queue);

    boolean hasCsiQueue();

    /** Returns whether the session has moved to this node and its state has not been restored yet. Thread-safe. */
    boolean isRestoring();

    /** Returns whether this node has stopped serving the session, which was suspended or has moved. Thread-safe. */
    boolean isSuperseded();

    /** Returns whether the session has moved here, so that its client may resend stanzas that were already handled. */
    boolean hasMigrated();

    /** Returns whether the client's room message with this sequence number was committed before the session moved here. */
    boolean wasCommitted(int sequenceNumber);
}
