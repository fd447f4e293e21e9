package org.trestle.xmpp.session;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.cluster.api.Row;

/** Tracks the login that a session was derived from, and ends the session when it is revoked. Confined to its event loop. */
public final class SessionLogin {
    private static final SessionAttribute<LoginCredential> CREDENTIAL = SessionAttribute.of(
            "credential", LoginCredential.UNRECORDED, LoginCredential::decode, LoginCredential::encode);

    private final ClientSession session;
    private final RevocationEnforcer enforcer;
    private final @Nullable Row accountAtStart;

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
        }
    }

    private String account() {
        return session.address().bareJid().toString();
    }

    LoginCredential credential() {
        return session.get(CREDENTIAL)
                .orDevice(DeviceNames.of(account(), session.address().resource(), session.id()));
    }

    boolean isRevoked() {
        return enforcer.revocations().isRevoked(account(), credential());
    }

    /** Returns whether the account has been deleted, even if its name is in use again. Thread-safe. */
    boolean hasAccountEnded() {
        Row now = enforcer.accountRow(account());
        return !Objects.equals(accountAtStart, now) && AccountIdentity.hasEnded(accountAtStart, now);
    }

    void endIfRevoked() {
        if (!session.isRestoring() && isRevoked()) {
            session.end(RevocationEnforcer.LOGGED_OUT);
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
