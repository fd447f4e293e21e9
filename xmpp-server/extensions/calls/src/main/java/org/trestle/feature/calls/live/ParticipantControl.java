package org.trestle.feature.calls.live;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;

/**
 * Mutes and removes participants for an operator. A request succeeds when the bridge has reported its effect to the cluster,
 * because the bridge's answer arrives only at the node to which it is connected. The returned stages fail with
 * {@link MeetingSpaceException} or with the failure of a commit. Stateless and thread-safe.
 */
public final class ParticipantControl {
    static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(5);

    private final LiveCallStore calls;
    private final Timers timers;
    private final BiFunction<DomainJid, Element, CompletionStage<Iq>> bridges;

    /** @param bridges sends an IQ request from the server to a call bridge */
    public ParticipantControl(
            LiveCallStore calls, Timers timers, BiFunction<DomainJid, Element, CompletionStage<Iq>> bridges) {
        this.calls = calls;
        this.timers = timers;
        this.bridges = bridges;
    }

    /** Turns a participant's microphone off, as a moderator can. The participant can turn it on again. */
    public CompletionStage<Void> mute(LiveCall call, LiveCall.Member member) {
        return request(call, member, "mute", current -> !current.connection().audio());
    }

    /** Ends all admissions of a participant's account. Unless it owns the space, it cannot join this call again. */
    public CompletionStage<Void> remove(LiveCall call, LiveCall.Member member) {
        if (!member.connection().isReported()) {
            return unsupported(call);
        }
        return calls.update(call, current -> current.withRemoved(member.account()))
                .thenCompose(recorded -> request(recorded, member, "remove", current -> false));
    }

    private static CompletionStage<Void> unsupported(LiveCall call) {
        return CompletableFuture.failedFuture(new MeetingSpaceException(
                ErrorCategory.CONFLICT,
                "the call bridge " + call.bridge()
                        + " does not let operators control participants; upgrade it and all nodes"));
    }

    /** @param done tests whether the request has taken effect on a participant who is still in the call */
    private CompletionStage<Void> request(
            LiveCall call, LiveCall.Member member, String action, Predicate<LiveCall.Member> done) {
        if (!member.connection().isReported()) {
            return unsupported(call);
        }
        CompletableFuture<Void> confirmed = new CompletableFuture<>();
        Consumer<@Nullable LiveCall> check = state -> {
            LiveCall.Member current = state == null ? null : state.current(member);
            if (current == null || done.test(current)) {
                confirmed.complete(null);
            }
        };
        ListenerRegistration changes = calls.watch(call.space(), check);
        Timers.Timer timeout = timers.after(
                CONFIRMATION_TIMEOUT,
                () -> confirmed.completeExceptionally(new MeetingSpaceException(
                        ErrorCategory.BUSY,
                        "the call bridge " + call.bridge() + " did not confirm this within "
                                + CONFIRMATION_TIMEOUT.toSeconds()
                                + " s; check \"bridge status\", and try again")));
        bridges.apply(
                        DomainJid.of(call.bridge()),
                        Element.of("control", CallProtocol.NAMESPACE)
                                .attribute("call", call.id())
                                .attribute("nickname", member.connection().nickname())
                                .attribute("action", action)
                                .build())
                .whenComplete((answer, failure) -> {
                    Throwable cause = failure == null ? null : FailureCauses.cause(failure);
                    // A timeout is normal if the bridge is connected to another node.
                    if (cause != null && !(cause instanceof TimeoutException)) {
                        confirmed.completeExceptionally(new MeetingSpaceException(
                                ErrorCategory.BUSY, FailureCauses.describe(cause) + "; try another node"));
                    }
                });
        check.accept(calls.inSpace(call.space()));
        return confirmed.whenComplete((result, failure) -> {
            changes.close();
            timeout.cancel();
        });
    }
}
