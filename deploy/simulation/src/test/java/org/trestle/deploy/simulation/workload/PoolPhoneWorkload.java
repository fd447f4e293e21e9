package org.trestle.deploy.simulation.workload;

import static org.trestle.deploy.simulation.workload.PhoneServiceModel.INITIATE;
import static org.trestle.deploy.simulation.workload.PhoneServiceModel.JINGLE;
import static org.trestle.deploy.simulation.workload.PhoneServiceModel.TERMINATE;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** Calls without joins, which either side starts and ends. Every request must reach the other side, unless the call's instance fails. */
public final class PoolPhoneWorkload {
    private static final int LINES = 4;

    /** An address has one instance, so another one can call from it only when its last call has been over for a while. */
    private static final Duration IDLE_TIME = Duration.ofSeconds(6);

    private final class Call {
        final String session = "session" + ++sessions;
        final BooleanSupplier isCalm = pool.watchForFailures();
        final Jid line;

        /** Null until an instance has the call. */
        @Nullable
        PoolInstanceModel instance;

        /** The request that is in flight in either direction, or an empty string. */
        String action = "";

        boolean hasPresence;

        Call(Jid line) {
            this.line = line;
        }

        boolean mustWork() {
            return instance == null || action.equals(INITIATE) ? isCalm.getAsBoolean() : !instance.hasFailed();
        }

        @Override
        public String toString() {
            return action + " of " + session + " at " + line;
        }
    }

    private final World world;
    private final PoolWorkload pool;
    private final CallHabits habits;
    private final PoolCaller user;
    private final Map<Jid, Call> calls = new LinkedHashMap<>();
    private final Map<Jid, Long> endedNanos = new HashMap<>();
    private int sessions;

    PoolPhoneWorkload(World world, SimCluster cluster, PoolWorkload pool, CallHabits habits) {
        this.world = world;
        this.pool = pool;
        this.habits = habits;
        user = new PoolCaller(world, cluster, "bob", "phone", this::onRequest);
    }

    boolean isUserOnline() {
        return user.isOnline();
    }

    public boolean hasCallOn(PoolInstanceModel instance) {
        return calls.values().stream().anyMatch(each -> each.instance == instance && each.action.isEmpty());
    }

    /** Begins, continues or ends the call of one line. */
    void act() {
        Jid line = Jid.of(PhoneServiceModel.PREFIX + world.random().nextInt(LINES) + "@" + pool.address() + "/phone");
        Call call = calls.get(line);
        if (call == null) {
            begin(new Call(line));
        } else if (call.action.isEmpty()) {
            if (!call.hasPresence && world.chance(15)) {
                call.hasPresence = true;
                user.sendPresence(Presence.Type.AVAILABLE, line);
            }
            send(call, world.chance(30) ? TERMINATE : "transport-info", call.mustWork() && world.chance(50));
        }
    }

    private void begin(Call call) {
        PoolInstanceModel caller = world.any(pool.instances());
        boolean isIdle =
                !endedNanos.containsKey(call.line) || world.nanos() - endedNanos.get(call.line) > IDLE_TIME.toNanos();
        if (habits.startsPhoneCalls() && isIdle && caller.isWorking() && !caller.isDisturbed() && world.chance(60)) {
            call.instance = caller;
        } else if (!habits.takesPhoneCalls()) {
            return;
        }
        calls.put(call.line, call);
        send(call, INITIATE, call.instance != null);
    }

    private void send(Call call, String action, boolean isFromProgram) {
        call.action = action;
        if (isFromProgram) {
            call.instance.phone().send(call.line, user.address(), action, call.session);
        } else {
            user.request(
                    call.line,
                    PhoneServiceModel.jingle(action, call.session),
                    answer -> onOutcome(call, answer, !answer.isError()));
        }
    }

    private void onRequest(Iq request) {
        Element jingle = request.child("jingle", JINGLE);
        if (jingle == null) {
            return;
        }
        Call call = calls.get(request.from());
        if (call != null && call.session.equals(jingle.attribute("sid"))) {
            onOutcome(call, request, call.action.equals(jingle.attribute("action")));
        } else if (INITIATE.equals(jingle.attribute("action"))) {
            user.request(request.from(), PhoneServiceModel.jingle(TERMINATE, jingle.attribute("sid")), answer -> {});
        }
    }

    private void onOutcome(Call call, Stanza stanza, boolean isExpected) {
        if (calls.get(call.line) != call) {
            return;
        }
        if (!isExpected && call.mustWork()) {
            world.fail("HomeRule: " + call + " has led to " + stanza + stanza.children());
        }
        if (call.instance == null) {
            // A failed instance may have read the request too, before another one got it.
            call.instance = pool.instances().stream()
                    .filter(each -> each.phone().has(call.session))
                    .max(Comparator.comparing(PoolInstanceModel::hasFailed))
                    .orElse(null);
        }
        if (!isExpected || call.instance == null) {
            hangUp(call);
        } else if (call.action.equals(TERMINATE)) {
            forget(call);
        }
        call.action = "";
    }

    private void hangUp(Call call) {
        user.request(call.line, PhoneServiceModel.jingle(TERMINATE, call.session), answer -> {});
        forget(call);
    }

    private void forget(Call call) {
        calls.remove(call.line);
        endedNanos.put(call.line, world.nanos());
        if (call.hasPresence) {
            user.sendPresence(Presence.Type.UNAVAILABLE, call.line);
        }
    }

    void hangUpAll() {
        List.copyOf(calls.values()).forEach(this::hangUp);
    }

    Optional<String> disagreement() {
        return calls.values().stream()
                .filter(each -> !each.action.isEmpty() && each.mustWork())
                .map(each -> "HomeRule: " + each + " was lost")
                .findFirst();
    }

    /** Ends the calls that a failure has affected. */
    void settle() {
        calls.values().stream().filter(each -> !each.mustWork()).toList().forEach(this::hangUp);
    }
}
