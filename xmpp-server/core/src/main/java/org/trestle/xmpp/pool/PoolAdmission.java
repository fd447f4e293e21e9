package org.trestle.xmpp.pool;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.budget.Principal;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.handover.AddressUse;
import org.trestle.xmpp.placement.AddressHome;
import org.trestle.xmpp.placement.AddressHome.Standing;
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
    private final HomeAssigner homes;
    private final OutlierDetector outliers;
    private final InstanceRequests requests;
    private final CallIdStore ids;
    private final Map<List<String>, Opening> openings = new HashMap<>();

    public PoolAdmission(
            Pools pools, CallPlacer placer, HomeAssigner homes, OutlierDetector outliers, InstanceRequests requests) {
        this.pools = pools;
        this.placer = placer;
        this.homes = homes;
        this.outliers = outliers;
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
        return begin(new Admission(domain, id, request, known), opening.reservation.instance)
                .whenComplete((answer, failure) -> close(key, opening));
    }

    private record Admission(String domain, String id, Element request, CallIdStore.@Nullable Entry known) {}

    private @Nullable Opening open(List<String> key, Jid presumed) {
        synchronized (openings) {
            Opening opening = openings.get(key);
            if (opening == null) {
                List<PoolInstance> instances =
                        homes.candidatesForAdmission(presumed, pools.homes().find(presumed));
                CallPlacer.Reservation reservation =
                        placer.reserve(presumed, null, instances, HostSelector::forNewCall);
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

    /** Asks for a new call. If the instance fails, a second one shows whether the instance or the request is at fault. */
    private CompletionStage<Iq> begin(Admission admission, PoolInstance first) {
        CompletionStage<Iq> asked = requests.send(first.session(), Iq.Type.SET, admission.request);
        return asked.handle((answer, silence) -> silence != null || AddressUse.isFailure(answer))
                .thenCompose(hasFailed -> {
                    CallPlacer.Reservation second = hasFailed ? reserveOtherThan(first, admission.domain) : null;
                    if (second == null) {
                        return asked.thenCompose(answer -> onBegun(admission, answer, first.session(), null));
                    }
                    return requests.send(second.instance.session(), Iq.Type.SET, admission.request)
                            .thenCompose(answer -> onBegun(admission, answer, second.instance.session(), first))
                            .whenComplete((answer, failure) -> second.release());
                });
    }

    private CallPlacer.@Nullable Reservation reserveOtherThan(PoolInstance failed, String domain) {
        List<PoolInstance> others = pools.instances(domain).stream()
                .filter(each -> !each.name().equals(failed.name()))
                .toList();
        return placer.reserve(Jid.of(domain), null, others, HostSelector::forNewCall);
    }

    private CompletionStage<Iq> onBegun(Admission admission, Iq answer, String session, @Nullable PoolInstance failed) {
        Jid call = callIn(answer, admission.domain);
        return call == null
                ? CompletableFuture.completedFuture(answer)
                : outliers.onAdmitted(call, session, failed)
                        .thenCompose(noted -> onAnswer(admission, answer, session, 1));
    }

    private CompletionStage<Iq> ask(Admission admission, String session, int attempt) {
        return requests.send(session, Iq.Type.SET, admission.request)
                .thenCompose(answer -> onAnswer(admission, answer, session, attempt));
    }

    private CompletionStage<Iq> onAnswer(Admission admission, Iq answer, String session, int attempt) {
        Jid call = callIn(answer, admission.domain);
        if (call == null) {
            return CompletableFuture.completedFuture(answer);
        }
        return record(admission, call, session).thenCompose(owner -> {
            if (owner.equals(session)) {
                return CompletableFuture.completedFuture(answer);
            }
            // Only the owner knows the call's current passcode and size.
            Admission next = new Admission(
                    admission.domain, admission.id, admission.request, ids.find(admission.domain, admission.id));
            return attempt < MAX_ATTEMPTS
                    ? ask(next, owner, attempt + 1)
                    : failed("the call keeps changing its instance");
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
                .thenCompose(placed -> ids.record(admission.domain, admission.id, admission.known, call, pools.now()))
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
                    && !pools.isDraining(placement);
            return isReserved ? pools.setState(placement, State.RESERVED) : CompletableFuture.completedFuture(null);
        }
        AddressHome home = pools.homes().find(call);
        List<PoolInstance> all = homes.candidatesForAdmission(call, home);
        List<PoolInstance> asked = all.stream()
                .filter(each -> each.session().equals(session) && each.drain() == Drain.NONE)
                .toList();
        // The instance may have been drained or stopped since it was asked, or the address may have another home.
        CallPlacer.Reservation reservation =
                placer.reserve(call, null, asked.isEmpty() ? all : asked, HostSelector::forNewCall);
        if (reservation == null) {
            return noInstance(call.domain());
        }
        Principal payer = Principal.unauthenticated(call.domain());
        AddressHome next = homes.moved(call, home, reservation.instance.name(), Standing.OFFERED, payer);
        return placer.place(call, reservation, State.RESERVED, payer, next);
    }

    private static <T> CompletionStage<T> noInstance(String domain) {
        return failed("no instance of " + domain + " accepts new calls; see \"xmpp callbridge status\"");
    }

    private static <T> CompletionStage<T> failed(String reason) {
        return CompletableFuture.failedFuture(new IllegalStateException(reason));
    }
}
