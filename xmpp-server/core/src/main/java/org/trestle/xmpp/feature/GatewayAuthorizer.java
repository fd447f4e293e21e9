package org.trestle.xmpp.feature;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;

/** Decides whether a gateway may act on behalf of a user (XEP-0356). Thread-safe. */
public record GatewayAuthorizer(FeatureServices services) {

    /**
     * Returns the account for which {@code sender} may act.
     *
     * @throws StanzaErrorException if the sender is not the domain of a gateway with this privilege, or if {@code user} is
     *     not an active, permanent account
     */
    public BareJid authorize(Jid sender, GatewayPrivilege privilege, @Nullable Jid user) throws StanzaErrorException {
        Gateway gateway = sender.local() == null ? services.componentNames().gateway(sender.domain()) : null;
        if (gateway == null) {
            throw forbidden(
                    "only the domain of a component that \"xmpp component add\" has created can have privileges");
        }
        if (!gateway.has(privilege)) {
            throw forbidden("this component lacks a privilege; an operator can grant it with \"xmpp component grant "
                    + gateway.name() + " " + privilege.text() + "\"");
        }
        Accounts accounts = services.accounts();
        if (user != null
                && user.bare() instanceof BareJid account
                && accounts.isRegistered(account.toString())
                && !accounts.status(account.toString()).isDisabledOrSuspended()) {
            return account;
        }
        throw forbidden("privileges apply only to the active, permanent accounts of this server");
    }

    private static StanzaErrorException forbidden(String text) {
        return new StanzaErrorException(StanzaError.Condition.FORBIDDEN, text);
    }
}
