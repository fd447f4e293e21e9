package org.trestle.xmpp.custody;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.EndedSender;
import org.trestle.xmpp.session.Sessions;

/**
 * What another node must know about the sender of an owed stanza, to charge it to the right party and to notice a revocation.
 *
 * @param address the full JID of a session, or the domain of a component or of another server
 * @param session its {@link Endpoint#sessionId}
 * @param login null unless the sender is a session
 * @param account the {@link AccountIdentity}, or null if the sender has no stored account
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of Priority are part of the protocol between nodes.
record OwedSender(
        Jid address,
        String session,
        Priority priority,
        @Nullable LoginCredential login,
        @Nullable Long account) {

    /** Runs on the endpoint's event loop. */
    static OwedSender of(Endpoint sender, Tables tables) {
        LoginCredential login = sender instanceof ClientSession session ? session.credential() : null;
        Row account = login == null ? null : accountOf(sender.address(), tables);
        return new OwedSender(
                sender.address(),
                sender.sessionId(),
                sender.priority(),
                login,
                account == null ? null : AccountIdentity.of(account));
    }

    private static @Nullable Row accountOf(Jid address, Tables tables) {
        return tables.get(Sessions.ACCOUNTS, address.bare().toString());
    }

    /** Returns the source that stands in for the sender on a node to which it is not connected. */
    StanzaSource asSource(Tables tables, JidPriorityClassifier priorities) {
        return new EndedSender(
                priorities.principal(address, priority, Principal.UNKNOWN), priority, () -> isRevoked(tables));
    }

    private boolean isRevoked(Tables tables) {
        if (login == null) {
            return false;
        }
        Row now = accountOf(address, tables);
        return (account != null && (now == null || account != AccountIdentity.of(now)))
                || new CredentialRevocations(tables).isRevoked(address.bare().toString(), login);
    }

    void write(ByteBuf out) {
        StanzaCodec.text(out, address.toString());
        StanzaCodec.text(out, session);
        out.writeByte(priority.ordinal()).writeBoolean(login != null);
        if (login != null) {
            StanzaCodec.text(out, login.encode());
        }
        out.writeBoolean(account != null);
        if (account != null) {
            out.writeLong(account);
        }
    }

    static OwedSender read(ByteBuf in) {
        return new OwedSender(
                Jid.of(StanzaCodec.text(in)),
                StanzaCodec.text(in),
                Priority.values()[in.readByte()],
                in.readBoolean() ? LoginCredential.decode(StanzaCodec.text(in)) : null,
                in.readBoolean() ? in.readLong() : null);
    }
}
