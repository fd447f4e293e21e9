package org.trestle.feature.blocking;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/** Commits the changes to an account's block list in the order of the requests, and answers them. */
final class BlockListWriter {

    private final FeatureServices services;
    private final Tables tables;
    private final AccountTaskQueue turns = new AccountTaskQueue();

    BlockListWriter(FeatureServices services) {
        this.services = services;
        this.tables = services.cluster().tables();
    }

    /**
     * Commits a change of the block list, and answers the request. The sender's next stanza waits for the answer,
     * which limits the number of queued changes. Called on the sender's event loop.
     */
    void write(IqRequest request, UnaryOperator<BlockList> edit) {
        write(request, edit, sender -> CompletableFuture.completedFuture(null));
    }

    /** Like {@link #write}, with a step that runs between the commit and the answer. */
    void write(IqRequest request, UnaryOperator<BlockList> edit, Function<UserSession, CompletionStage<?>> then) {
        UserSession sender = sender(request);
        if (sender == null) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED));
            return;
        }
        BareJid account = sender.address().bareJid();
        sender.deferAckUntil(turns.submit(
                        account,
                        () -> update(tables, change -> sender.commit(tables, change), account, edit)
                                .thenCompose(committed -> then.apply(sender))
                                .thenRun(request::answer)
                                .exceptionallyCompose(failed -> {
                                    if (FailureCauses.cause(failed) instanceof StanzaErrorException refused) {
                                        request.refuse(refused.error());
                                        return CompletableFuture.completedFuture(null);
                                    }
                                    return CompletableFuture.failedFuture(failed);
                                }))
                .whenComplete((done, failed) -> {
                    if (failed != null) {
                        request.refuse(
                                CommitFailureStanzaErrors.error(failed, "the cluster did not answer; try again"));
                    }
                }));
    }

    private @Nullable UserSession sender(IqRequest request) {
        Binding binding = request.iq().from() instanceof FullJid from
                ? services.cluster().directory().binding(from.bareJid().toString(), from.resource())
                : null;
        return binding != null && services.endpoints().get(binding.session()) instanceof UserSession session
                ? session
                : null;
    }

    /** Edits a block list. The stage fails with a {@link StanzaErrorException} if the list would be too long or keeps changing. */
    static CompletionStage<Void> update(
            Tables tables,
            Function<Change, CompletionStage<Tables.Outcome>> commit,
            BareJid account,
            UnaryOperator<BlockList> edit) {
        return OptimisticUpdate.commit(
                        commit,
                        () -> plan(tables, account, edit),
                        () -> new StanzaErrorException(
                                Condition.RESOURCE_CONSTRAINT, "the block list keeps changing; try again"))
                .thenAccept(list -> {});
    }

    private static Plan<BlockList> plan(Tables tables, BareJid account, UnaryOperator<BlockList> edit)
            throws StanzaErrorException {
        BlockList old = BlockList.of(tables.get(BlockListCache.TABLE, account.toString()));
        BlockList list = edit.apply(old);
        if (!list.fits() && list.jids().size() > old.jids().size()) {
            throw new StanzaErrorException(
                    Condition.POLICY_VIOLATION,
                    "an account can block at most " + BlockList.MAX_JIDS + " addresses, of at most "
                            + BlockList.MAX_BYTES / 1024 + " KiB together; unblock some first");
        }
        return new Plan<>(list.jids().equals(old.jids()) ? null : change(account, old, list), list);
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
}
