package org.trestle.feature.mam;

import io.micrometer.core.instrument.Counter;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.store.StoreException;
import org.trestle.xmpp.archive.ArchiveResults;
import org.trestle.xmpp.archive.ArchiveRules;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ForwardedSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.route.DomainKind;
import org.trestle.xmpp.route.MessageArchiver;
import org.trestle.xmpp.session.UserSession;

/**
 * Commits the messages that must be stored in the archives of accounts. If a message cannot be archived, its sender
 * gets an error, unless only the sender archives it: such a message is delivered without waiting for the commit.
 */
final class AccountArchiver implements MessageArchiver {
    private final FeatureContext context;
    private final ArchivePolicy policy;
    private final AccountArchiveStore store;
    private final Counter refused;

    AccountArchiver(FeatureContext context, ArchivePolicy policy, AccountArchiveStore store) {
        this.context = context;
        this.policy = policy;
        this.store = store;
        this.refused = context.services().registry().counter("xmpp.archive.refused");
    }

    @Override
    public boolean hasArchive(BareJid account) {
        return policy.hasArchive(account);
    }

    @Override
    public boolean isArchivedByRecipient(Message message, Jid from, Priority sender) {
        Jid to = message.to();
        return to != null
                && policy.isEnabled()
                && ArchiveRules.isArchivable(message)
                && policy.recipientArchives(message, to, from, from, sender);
    }

    @Override
    public Takeover archive(Message message, ConnectedPeer sender, DomainKind kind) {
        Jid to = message.to();
        Jid from = message.from();
        boolean isClient = sender instanceof UserSession;
        if (to == null
                || from == null
                || (isClient && (sender.priority() == Priority.ANONYMOUS || !from.equals(sender.address())))
                || !policy.isEnabled()
                || !ArchiveRules.isArchivable(message)) {
            return Takeover.NONE;
        }
        BareJid recipient =
                kind == DomainKind.ACCOUNTS && policy.recipientArchives(message, to, from, from, sender.priority())
                        ? (BareJid) to.bare()
                        : null;
        BareJid author = authorOf(from, sender);
        if (author != null && !policy.senderArchives(author, to, kind, recipient != null)) {
            author = null;
        }
        return recipient == null && author == null ? Takeover.NONE : submit(message, sender, author, recipient);
    }

    /** Returns the local account in whose name a client or a privileged gateway (XEP-0356) sends, or null. */
    private @Nullable BareJid authorOf(Jid from, ConnectedPeer sender) {
        if (sender instanceof UserSession) {
            return sender.priority() == Priority.ACCOUNT ? (BareJid) from.bare() : null;
        }
        return from instanceof BareJid user && context.services().domains().test(user.domain()) ? user : null;
    }

    @Override
    public boolean archiveForwarded(Message message, Jid originator, ForwardedSource source)
            throws StanzaErrorException {
        Jid to = message.to();
        Jid from = message.from();
        ConnectedPeer sender = source.sender();
        if (to == null
                || from == null
                || !policy.isEnabled()
                || !ArchiveRules.isArchivable(message)
                || !policy.recipientArchives(message, to, from, originator, sender.priority())) {
            return false;
        }
        try {
            // The room would not pass on an error, so a message that the cluster could not commit is delivered
            // directly.
            source.onCommit()
                    .accept(store.submit(
                            message,
                            sender,
                            null,
                            (BareJid) to.bare(),
                            source,
                            failure -> context.router().route(message, null)));
            return true;
        } catch (StoreException full) {
            refused.increment();
            throw new StanzaErrorException(ArchiveResults.error(full));
        }
    }

    private Takeover submit(
            Message message, ConnectedPeer sender, @Nullable BareJid author, @Nullable BareJid recipient) {
        String sequenceId = sender.sequenceId();
        int number = sender.sequenceNumber();
        boolean mayBeResent = sender.mayBeResending();
        Consumer<StanzaError> refuse = error -> {
            refused.increment();
            context.router().refuse(message, mayBeResent ? error.withUnknownOutcome() : error, sequenceId, number);
        };
        CompletableFuture<Void> committed;
        try {
            committed = store.submit(
                    message,
                    sender,
                    author,
                    recipient,
                    null,
                    failure -> onFailure(message, sender, recipient, failure, refuse));
        } catch (StoreException full) {
            refuse.accept(ArchiveResults.error(full));
            return Takeover.ALL;
        }
        sender.deferAckUntil(committed);
        sender.pending(message, committed);
        return recipient == null ? Takeover.SENT_CARBONS : Takeover.ALL;
    }

    /** Handles a commit that has failed, and therefore has no effect. Runs on the sender's event loop. */
    private void onFailure(
            Message message,
            ConnectedPeer sender,
            @Nullable BareJid recipient,
            Throwable failure,
            Consumer<StanzaError> refuse) {
        if (recipient == null) {
            // The message is on its way to its recipient, so an error would make the sender repeat it.
            refused.increment();
            return;
        }
        // If the sender has disconnected, it cannot receive an error. Instead, route the message again once this node
        // is back in service.
        if (sender.isClosed() && context.router().routeWhenServing(message, StanzaOrigin.none())) {
            return;
        }
        refuse.accept(
                CommitFailureStanzaErrors.error(failure, "the cluster could not archive this message; try again"));
    }
}
