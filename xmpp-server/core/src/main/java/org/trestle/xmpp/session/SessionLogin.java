package org.trestle.xmpp.session;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.stream.StreamError;

/** Tracks the login that a session was derived from, and ends the session when it is revoked. Confined to its event loop. */
public final class SessionLogin {
    private static final SessionAttribute<LoginCredential> CREDENTIAL = SessionAttribute.of(
            "credential", LoginCredential.UNRECORDED, LoginCredential::decode, LoginCredential::encode);

    /** The {@link AccountIdentity} in hexadecimal. It is empty without a stored account, and for a session from release 1.5.0. */
    private static final SessionAttribute<String> ACCOUNT =
            SessionAttribute.of("account", "", Function.identity(), Function.identity());

    private final ClientSession session;
    private final RevocationEnforcer enforcer;

    /** The row that the account had when the session came to this node. It spares most checks the decoding of a row. */
    private final @Nullable Row accountAtStart;

    /** Whether the account was deleted before that. */
    private volatile boolean hasMissedDeletion;

    /** Records the login of a new session. A session that is moving here gets it with its other attributes. */
    SessionLogin(ClientSession session, RevocationEnforcer enforcer) {
        this.session = session;
        this.enforcer = enforcer;
        this.accountAtStart = enforcer.accountRow(account());
        if (!session.isRestoring()) {
            LoginCredential login = session.stream().credential();
            session.attributes()
                    .put(
                            CREDENTIAL,
                            login != null ? login : enforcer.revocations().issue(account(), ""));
            recordAccount();
        }
    }

    private String account() {
        return session.address().bareJid().toString();
    }

    private void recordAccount() {
        if (accountAtStart != null) {
            session.attributes().put(ACCOUNT, identityOf(accountAtStart));
        }
    }

    /** Returns whether the account of the session with these attributes has been deleted, even if its name is in use again. */
    public static boolean hasAccountEnded(Tables tables, FullJid jid, SessionAttributes attributes) {
        String identity = attributes.get(ACCOUNT);
        Row now = tables.get(Sessions.ACCOUNTS, jid.bareJid().toString());
        return !identity.isEmpty() && (now == null || !identity.equals(identityOf(now)));
    }

    private static String identityOf(Row account) {
        return Long.toHexString(AccountIdentity.of(account));
    }

    /** Compares the account with the one that the session had on its previous node. Called when its attributes have been restored. */
    public void restore() {
        hasMissedDeletion = hasAccountEnded(enforcer.tables(), session.address(), session.attributes());
        if (!hasMissedDeletion) {
            recordAccount();
        }
    }

    LoginCredential credential() {
        return credentialOf(session.attributes(), session.address(), session.id());
    }

    static LoginCredential credentialOf(SessionAttributes attributes, FullJid jid, String session) {
        return attributes.get(CREDENTIAL).orDevice(DeviceNames.of(jid.bareJid().toString(), jid.resource(), session));
    }

    boolean isRevoked() {
        return hasAccountEnded() || enforcer.revocations().isRevoked(account(), credential());
    }

    /** Returns whether the account has been deleted, even if its name is in use again. Thread-safe. */
    public boolean hasAccountEnded() {
        Row now = enforcer.accountRow(account());
        return hasMissedDeletion
                || (!Objects.equals(accountAtStart, now) && AccountIdentity.hasEnded(accountAtStart, now));
    }

    void endIfRevoked() {
        StreamError reason = session.isRestoring()
                ? null
                : enforcer.reasonToEnd(session.address(), session.id(), session.attributes());
        if (reason != null) {
            session.end(reason);
        }
    }

    /**
     * Takes over the login of the session's new stream after a resumption or a move to this node. A session that was
     * revoked meanwhile ends instead.
     */
    public void renew() {
        LoginCredential later = session.stream().credential();
        if (later != null && !isRevoked()) {
            session.set(CREDENTIAL, session.get(CREDENTIAL).resumedWith(later));
        }
        session.runLater(this::endIfRevoked);
    }
}
