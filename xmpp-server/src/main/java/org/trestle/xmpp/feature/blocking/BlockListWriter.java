package org.trestle.xmpp.feature.blocking;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/** Commits the changes to an account's block list in the order of the requests, and answers them. */
final class BlockListWriter {
    /**
     * The maximum number of attempts to commit a change. An attempt fails if another node has changed the same list
     * first.
     */
    private static final int MAX_ATTEMPTS = 10;

    private final FeatureServices services;
    private final Tables tables;
    private final AccountTaskQueue turns = new AccountTaskQueue();

    BlockListWriter(FeatureServices services) {
        this.services = services;
        this.tables = services.cluster().tables();
    }

    /**
     * Commits a change of the block list, and answers the request. Reading from the sender is paused until then, which
     * limits the number of queued changes. Called on the sender's event loop.
     */
    void write(IqRequest request, UnaryOperator<BlockList> edit) {
        ClientSession sender = sender(request);
        if (sender == null) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED));
            return;
        }
        sender.pauseReading(request);
        sender.deferAckUntil(turns.submit(sender.address().bareJid(), () -> attempt(sender, request, edit, 1))
                .whenComplete((done, failed) -> {
                    sender.resumeReading(request);
                    if (failed != null && !sender.willResend()) {
                        request.refuse(unwritten(failed));
                    }
                }));
    }

    private @Nullable ClientSession sender(IqRequest request) {
        Binding binding = request.iq().from() instanceof FullJid from
                ? services.cluster().directory().binding(from.bareJid().toString(), from.resource())
                : null;
        return binding != null && services.endpoints().get(binding.session()) instanceof ClientSession session
                ? session
                : null;
    }

    private CompletionStage<Void> attempt(
            ClientSession sender, IqRequest request, UnaryOperator<BlockList> edit, int number) {
        BareJid account = sender.address().bareJid();
        BlockList old = BlockList.of(tables.get(BlockListCache.TABLE, account.toString()));
        BlockList list = edit.apply(old);
        if (list.jids().equals(old.jids())) {
            request.answer();
        } else if (!list.fits() && list.jids().size() > old.jids().size()) {
            request.refuse(StanzaError.of(
                    Condition.POLICY_VIOLATION,
                    "an account can block at most " + BlockList.MAX_JIDS + " addresses, of at most "
                            + BlockList.MAX_BYTES / 1024 + " KiB together; unblock some first"));
        } else {
            return sender.commit(tables, change(account, old, list)).thenCompose(outcome -> {
                if (outcome.applied()) {
                    request.answer();
                } else if (number < MAX_ATTEMPTS) {
                    return attempt(sender, request, edit, number + 1);
                } else {
                    request.refuse(unwritten(null));
                }
                return CompletableFuture.completedFuture(null);
            });
        }
        return CompletableFuture.completedFuture(null);
    }

    private static Change change(BareJid account, BlockList old, BlockList list) {
        return list.isEmpty()
                ? Change.of()
                        .delete(BlockListCache.TABLE, account.toString(), old.version())
                        .build()
                : Change.of()
                        .put(BlockListCache.TABLE, account.toString(), list.encode(), old.version())
                        .build();
    }

    private static StanzaError unwritten(@Nullable Throwable failed) {
        return CommitFailureStanzaErrors.error(failed, "the cluster did not answer; try again");
    }
}
