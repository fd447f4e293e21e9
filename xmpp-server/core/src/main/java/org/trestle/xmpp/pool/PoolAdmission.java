package org.trestle.xmpp.pool;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.budget.Principal;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.placement.CallIdStore;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacement.State;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;

/**
 * Asks one instance of a pool to admit a guest, and places the call there. All admissions of a pool pass the node with its newest
 * connection, so simultaneous ones for a call ID reach one instance. Thread-safe.
 */
public final class PoolAdmission {
    private static final String NAMESPACE = "urn:trestle:calls:0";

    /** How long an instance that has not answered gets no new call. By then, its connector has reported a hang. */
    private static final Duration SUSPICION_TIME = Duration.ofSeconds(15);

    /** An admission is repeated when the call turns out to be on another instance. */
    private static final int MAX_ATTEMPTS = 3;

    /** The instance that gets the admissions in flight for a call ID without a call. */
    private static final class Opening {
        final CallPlacer.Reservation reservation;
        int admissions;

        Opening(CallPlacer.Reservation reservation) {
            this.reservation = reservation;
        }
    }

    private final Pools pools;
    private final CallPlacer placer;
    private final InstanceRequests requests;
    private final CallIdStore ids;
    private final Map<List<String>, Opening> openings = new HashMap<>();
    private final Set<String> suspects = ConcurrentHashMap.newKeySet();

    public PoolAdmission(Pools pools, CallPlacer placer, InstanceRequests requests) {
        this.pools = pools;
        this.placer = placer;
        this.requests = requests;
        this.ids = new CallIdStore(pools.cluster().tables());
    }

    public static boolean isAdmission(Element request) {
        return request.is("join", NAMESPACE);
    }

    /** Returns the answer of the instance that has the call. The stage fails if there is none. */
    public CompletionStage<Iq> ask(String domain, Element request) {
        String id = Objects.toString(request.attribute("call"), "");
        CallIdStore.Entry known = ids.find(domain, id);
        // Most bridges name a call after its ID, and a user may have started it without an admission.
        Jid presumed = known == null ? Jid.parse(id + '@' + domain) : known.call();
        CallPlacement placement = presumed == null ? null : pools.placements().find(presumed);
        if (placement != null) {
            return ask(new Admission(domain, id, request, known), placement.session(), 1);
        }
        List<String> key = List.of(domain, id);
        Opening opening = open(key, presumed == null ? Jid.of(domain) : presumed);
        if (opening == null) {
            return noInstance(domain);
        }
        return ask(new Admission(domain, id, request, known), opening.reservation.instance.session(), 1)
                .whenComplete((answer, failure) -> close(key, opening));
    }

    private record Admission(String domain, String id, Element request, CallIdStore.@Nullable Entry known) {}

    private @Nullable Opening open(List<String> key, Jid presumed) {
        synchronized (openings) {
            Opening opening = openings.get(key);
            if (opening == null) {
                List<PoolInstance> instances = pools.instances(presumed.domain()).stream()
                        .map(each -> suspects.contains(each.session())
                                ? new PoolInstance(each.holder(), each.connection(), each.drain(), false)
                                : each)
                        .toList();
                CallPlacer.Reservation reservation = placer.reserve(presumed, instances, HostSelector::forNewCall);
                if (reservation == null) {
                    return null;
                }
                opening = new Opening(reservation);
                openings.put(key, opening);
            }
            opening.admissions++;
            return opening;
        }
    }

    private void close(List<String> key, Opening opening) {
        synchronized (openings) {
            if (--opening.admissions == 0) {
                openings.remove(key);
                opening.reservation.release();
            }
        }
    }

    private CompletionStage<Iq> ask(Admission admission, String session, int attempt) {
        return requests.send(session, Iq.Type.SET, admission.request)
                .whenComplete((answer, failure) -> {
                    if (failure != null && suspects.add(session)) {
                        pools.timers().after(SUSPICION_TIME, () -> suspects.remove(session));
                    }
                })
                .thenCompose(answer -> {
                    Jid call = callIn(answer, admission.domain);
                    return call == null
                            ? CompletableFuture.completedFuture(answer)
                            : record(admission, call, session).thenCompose(owner -> {
                                if (owner.equals(session)) {
                                    return CompletableFuture.completedFuture(answer);
                                }
                                // Only the owner knows the call's current passcode and size.
                                Admission next = new Admission(
                                        admission.domain,
                                        admission.id,
                                        admission.request,
                                        ids.find(admission.domain, admission.id));
                                return attempt < MAX_ATTEMPTS
                                        ? ask(next, owner, attempt + 1)
                                        : failed("the call keeps changing its instance");
                            });
                });
    }

    private static @Nullable Jid callIn(Iq answer, String domain) {
        Element call = answer.isError() ? null : answer.child("call", NAMESPACE);
        return call != null
                        && Jid.parse(Objects.toString(call.attribute("jid"), "")) instanceof BareJid address
                        && address.domain().equals(domain)
                ? address
                : null;
    }

    /** Records that an instance has admitted a guest, and returns the session that has the call. */
    private CompletionStage<String> record(Admission admission, Jid call, String session) {
        return place(call, session)
                .thenCompose(placed -> ids.record(
                        admission.domain,
                        admission.id,
                        admission.known,
                        call,
                        pools.timers().now()))
                .thenCompose(isRecorded -> {
                    CallIdStore.Entry winner = isRecorded ? null : ids.find(admission.domain, admission.id);
                    CallPlacement placement = pools.placements().find(winner == null ? call : winner.call());
                    return placement == null
                            ? failed("the call has ended during the admission")
                            : CompletableFuture.completedFuture(placement.session());
                });
    }

    private CompletionStage<?> place(Jid call, String session) {
        CallPlacement placement = pools.placements().find(call);
        if (placement != null) {
            boolean isReserved = (placement.state() == State.IDLE || placement.state() == State.RESERVED)
                    && pools.drains().of(call.domain(), placement.instance().name()) == Drain.NONE;
            return isReserved
                    ? pools.placements()
                            .replace(
                                    call,
                                    placement,
                                    placement.in(State.RESERVED, pools.timers().now()))
                    : CompletableFuture.completedFuture(null);
        }
        List<PoolInstance> all = pools.instances(call.domain());
        List<PoolInstance> asked = all.stream()
                .filter(each -> each.session().equals(session) && each.drain() == Drain.NONE)
                .toList();
        // The instance may have been drained or stopped since it was asked.
        CallPlacer.Reservation reservation =
                placer.reserve(call, asked.isEmpty() ? all : asked, HostSelector::forNewCall);
        return reservation == null
                ? noInstance(call.domain())
                : placer.place(call, reservation, State.RESERVED, Principal.unauthenticated(call.domain()));
    }

    private static <T> CompletionStage<T> noInstance(String domain) {
        return failed("no instance of " + domain + " accepts new calls; see \"xmpp callbridge status\"");
    }

    private static <T> CompletionStage<T> failed(String reason) {
        return CompletableFuture.failedFuture(new IllegalStateException(reason));
    }
}
