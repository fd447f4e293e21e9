package org.trestle.cluster.membership;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Queries this node's membership status. It connects as a non-member, because members reject requests from nodes that
 * they have removed.
 */
public final class StandingQuestion {
    private final Host host;
    private final MemberQueries guests;

    public StandingQuestion(Host host, MemberQueries guests) {
        this.host = host;
        this.guests = guests;
    }

    /** Returns the response of the first member that answers, or null if none does. */
    public CompletionStage<@Nullable MemberStanding> ask() {
        List<Hello.Member> members = new ArrayList<>();
        try {
            members.addAll(Book.read(new Places(host.data()).present));
        } catch (IOException unreadable) {
            return CompletableFuture.failedFuture(unreadable);
        }
        byte[] question = MemberStanding.question(host.self());
        CompletionStage<@Nullable MemberStanding> answer =
                CompletableFuture.failedFuture(new IOException("no member to ask"));
        for (Hello.Member member : members) {
            if (!member.id().equals(host.self())) {
                answer = answer.exceptionallyCompose(failure -> guests.ask(
                                member.cluster(), host.authority(), JoinRequests.STANDING, binding -> question)
                        .thenApply(MemberStanding::decode));
            }
        }
        return answer.exceptionally(nobody -> null);
    }
}
