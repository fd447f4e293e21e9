package org.trestle.xmpp.feature;

import org.trestle.auth.accounts.Accounts;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.session.UserSession;

/**
 * Keeps a credential from creating or changing a stronger one. An administrator's password opens the console and the HTTP
 * API. A token, a certificate, a device password and the secret of a call bridge do not, so they may not change an
 * administrator's account. Every request that changes an account asks here first.
 *
 * @param opensConsole whether the requester has logged in with an administrator's own password
 */
public record CredentialStrength(Accounts accounts, boolean opensConsole) {
    public static final StanzaError REFUSAL = StanzaError.of(
            StanzaError.Condition.FORBIDDEN,
            "only an administrator who has logged in with the account's password may change an administrator; a token,"
                    + " a certificate, a device password or a call bridge may not. Use the console instead");

    /** Returns the strength of a requester's login. Must be called from the request's handler. */
    public static CredentialStrength of(FeatureServices services, Jid requester) {
        return new CredentialStrength(
                services.accounts(),
                services.localSession(requester) instanceof UserSession session
                        && session.loop().inEventLoop()
                        && session.isPasswordLogin()
                        && services.accounts().isAdmin(requester.bare().toString()));
    }

    /** Returns whether the login may set the password of an account, or delete, disable or enable it. */
    public boolean mayChange(String account) {
        try {
            // The name is normalized as the account store does it, so that another spelling cannot pass.
            return opensConsole || !accounts.hasAdminRole(CredentialNormalizer.bareJid(account));
        } catch (IllegalArgumentException invalid) {
            return true; // No account has this name, as the store will report.
        }
    }
}
