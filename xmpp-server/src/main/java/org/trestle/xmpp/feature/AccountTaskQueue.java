package org.trestle.xmpp.feature;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.trestle.xmpp.jid.BareJid;

/** Runs the asynchronous operations of each account one at a time, in the order of their arrival on this node. Thread-safe. */
public final class AccountTaskQueue {
    private final Map<BareJid, CompletableFuture<?>> last = new ConcurrentHashMap<>();

    public <T> CompletionStage<T> submit(BareJid account, Supplier<CompletionStage<T>> work) {
        CompletableFuture<T> turn = new CompletableFuture<>();
        CompletableFuture<?> before = last.put(account, turn);
        Runnable begin = () -> work.get().whenComplete((result, failed) -> {
            last.remove(account, turn);
            if (failed == null) {
                turn.complete(result);
            } else {
                turn.completeExceptionally(failed);
            }
        });
        if (before == null) {
            begin.run();
        } else {
            before.whenCompleteAsync((done, failed) -> begin.run());
        }
        return turn;
    }
}
