package org.trestle.bridge.call;

import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.call.HostedCall.Departure;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.call.Seat.Role;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Handles the {@code <moderate/>} requests of participants. Confined to the bridge's event loop. */
final class ModerationHandler {
    private static final Logger log = LoggerFactory.getLogger(ModerationHandler.class);
    private static final StanzaError HAS_LEFT = StanzaError.of(Condition.ITEM_NOT_FOUND, "this participant has left");

    private final CallRegistry calls;

    ModerationHandler(CallRegistry calls) {
        this.calls = calls;
    }

    void handle(Iq iq, Element request, HostedCall call, CallParticipant sender) {
        if (!sender.isModerator()) {
            calls.limits.countInvalid(sender.jid());
            call.refuse(iq, StanzaError.of(Condition.FORBIDDEN, "only a moderator may do this"));
            return;
        }
        String action = String.valueOf(request.attribute("action"));
        String nickname = request.attribute("nickname");
        switch (action) {
            case "lock", "unlock" -> {
                boolean on = action.equals("lock");
                record(
                        iq,
                        call,
                        "locked",
                        String.valueOf(on),
                        () -> calls.confirm(call, call.rules().withLocked(on)));
            }
            case "waiting-room-on", "waiting-room-off" -> {
                boolean on = action.equals("waiting-room-on");
                record(
                        iq,
                        call,
                        "waiting-room",
                        String.valueOf(on),
                        () -> calls.confirm(call, call.rules().withWaitingRoom(on)));
            }
            case "admit", "refuse" -> answer(iq, call, decide(call, nickname, action.equals("admit")));
            case "mute", "lower-hand", "promote", "demote" -> answer(iq, call, change(call, sender, nickname, action));
            case "mute-all" -> {
                muteAll(call, sender);
                call.send(iq.result());
            }
            case "admit-all" -> answer(iq, call, admitAll(call, request));
            case "end" -> end(iq, call, sender);
            case "remove" -> remove(iq, call, sender, call.participant(nickname));
            default ->
                call.refuseInvalid(
                        sender,
                        iq,
                        "the action must be mute, mute-all, lower-hand, remove, admit, admit-all, refuse, promote, demote, lock, unlock, "
                                + "waiting-room-on, waiting-room-off or end");
        }
    }

    private static void answer(Iq iq, HostedCall call, @Nullable StanzaError refusal) {
        if (refusal == null) {
            call.send(iq.result());
        } else {
            call.refuse(iq, refusal);
        }
    }

    private static @Nullable StanzaError decide(HostedCall call, @Nullable String nickname, boolean admit) {
        CallSeats.Entry seat = call.seats.find(nickname);
        CallParticipant guest = seat == null ? null : seat.occupant;
        if (guest == null) {
            return HAS_LEFT;
        }
        if (!guest.isWaiting()) {
            return admit ? null : StanzaError.of(Condition.ITEM_NOT_FOUND, "this guest has already been admitted");
        }
        if (admit) {
            return call.entrance.admit(guest) ? null : CallEntrance.FULL;
        }
        call.leave(guest, Departure.REFUSED);
        return null;
    }

    private static @Nullable StanzaError change(
            HostedCall call, CallParticipant sender, @Nullable String nickname, String action) {
        CallParticipant target = call.participant(nickname);
        if (target == null) {
            return HAS_LEFT;
        }
        if (action.equals("mute")) {
            call.mute(target);
        } else if (action.equals("lower-hand")) {
            call.notify(
                    target, Element.of("hand-lowered", CallProtocol.NAMESPACE).build());
            call.update(target, target.state().withHandLowered());
        } else if (!sender.isOwner()) {
            return StanzaError.of(Condition.FORBIDDEN, "only the owner may choose the moderators");
        } else if (target.isOwner()) {
            return StanzaError.of(Condition.NOT_ALLOWED, "the owner is always a moderator");
        } else {
            call.changeRole(target, action.equals("promote") ? Role.MODERATOR : Role.PARTICIPANT);
        }
        return null;
    }

    /** Mutes everybody else who can be heard. A shared screen may have sound too. */
    private static void muteAll(HostedCall call, CallParticipant sender) {
        for (CallParticipant target : call.participants()) {
            if (target != sender && (target.state().audio() || target.state().screen())) {
                change(call, sender, target.nickname(), "mute");
            }
        }
    }

    /** Admits the guests that the request lists, so that nobody enters whom the moderator has not seen in the waiting room. */
    private static @Nullable StanzaError admitAll(HostedCall call, Element request) {
        Set<String> listed = request.children().stream()
                .map(guest -> String.valueOf(guest.attribute("nickname")))
                .collect(Collectors.toSet());
        for (CallParticipant guest : call.seats.waiting()) {
            if (listed.contains(guest.nickname()) && !call.entrance.admit(guest)) {
                return CallEntrance.FULL;
            }
        }
        return null;
    }

    private void end(Iq iq, HostedCall call, CallParticipant sender) {
        if (!sender.isOwner() && call.participants().stream().anyMatch(CallParticipant::isOwner)) {
            call.refuse(
                    iq,
                    StanzaError.of(Condition.FORBIDDEN, "while the owner is in the call, only the owner may end it"));
        } else {
            record(iq, call, "end", "true", () -> calls.close(call, "a moderator has ended it"));
        }
    }

    private void remove(Iq iq, HostedCall call, CallParticipant sender, @Nullable CallParticipant target) {
        if (target == null) {
            call.refuse(iq, HAS_LEFT);
            return;
        }
        // A removal applies to the whole account, so the highest role among its seats counts.
        String account = target.seat.account;
        if (call.hasSeat(account, Role.OWNER)) {
            call.refuse(iq, StanzaError.of(Condition.NOT_ALLOWED, "the owner cannot be removed"));
        } else if (call.hasSeat(account, Role.MODERATOR) && !sender.isOwner()) {
            call.refuse(iq, StanzaError.of(Condition.FORBIDDEN, "only the owner may remove a moderator"));
        } else {
            record(iq, call, "remove", account, () -> call.remove(account));
        }
    }

    /**
     * Records a moderation action in the cluster and applies it only after the confirmation, because the nodes enforce it
     * too. The other actions change only seats, which the next report records.
     */
    private void record(Iq iq, HostedCall call, String attribute, String value, Runnable apply) {
        Element request = CallRegistry.request("moderate", call.space(), call.id())
                .attribute(attribute, value)
                .build();
        calls.link.ask(Iq.Type.SET, request).whenComplete((answer, failure) -> {
            if (failure != null || answer.isError()) {
                call.refuse(
                        iq,
                        StanzaError.of(Condition.RESOURCE_CONSTRAINT, "the server did not confirm this; try again"));
                return;
            }
            log.info("call {}: {} set {}={}", call.id(), iq.from(), attribute, value);
            apply.run();
            call.send(iq.result());
            calls.synchronize(call);
        });
    }
}
