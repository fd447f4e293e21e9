package org.trestle.xmpp.session;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.endpoint.StanzaSource;

/** The source of owed stanzas whose sender has ended or is elsewhere. Its account still pays for them, and a revocation discards them. */
public final class EndedSender implements StanzaSource {
    private final Principal principal;
    private final Priority priority;
    private final BooleanSupplier isRevoked;

    public EndedSender(Principal principal, Priority priority, BooleanSupplier isRevoked) {
        this.principal = principal;
        this.priority = priority;
        this.isRevoked = isRevoked;
    }

    /** Unlike the session itself, the result never leaves a stanza to another node. */
    public static EndedSender of(ClientSession session) {
        return new EndedSender(session.principal(), session.priority(), session::isRevoked);
    }

    /**
     * Returns the source for a session of which this node has only a replica.
     *
     * @param accountRow the row that the account had during the session, or null if it had none
     */
    public static EndedSender ofReplica(
            Tables tables,
            Principal principal,
            FullJid jid,
            String session,
            SessionAttributes attributes,
            @Nullable Row accountRow) {
        String account = jid.bareJid().toString();
        LoginCredential credential = SessionLogin.credentialOf(attributes, jid, session);
        CredentialRevocations revocations = new CredentialRevocations(tables);
        return new EndedSender(
                principal,
                principal.priority(),
                () -> AccountIdentity.hasEnded(accountRow, tables.get(Sessions.ACCOUNTS, account))
                        || revocations.isRevoked(account, credential));
    }

    @Override
    public Principal principal() {
        return principal;
    }

    @Override
    public Priority priority() {
        return priority;
    }

    @Override
    public boolean isRevoked() {
        return isRevoked.getAsBoolean();
    }

    @Override
    public void pauseReading(Object holder) {}

    @Override
    public void resumeReading(Object holder) {}
}
