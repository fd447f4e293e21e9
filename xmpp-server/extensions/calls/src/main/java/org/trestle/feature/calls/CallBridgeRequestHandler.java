package org.trestle.feature.calls;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Placement;
import org.trestle.feature.calls.live.AdmissionGrants;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.protocol.call.BridgeRates;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.call.Seat;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Handles the requests of call bridges that host calls in spaces (permanent call addresses). The cluster's replicated
 * state decides which bridge hosts which call, and the answer to each heartbeat lists the calls assigned to that
 * bridge. A heartbeat also triggers the cleanup of those calls. Thread-safe.
 */
final class CallBridgeRequestHandler {
    /**
     * How long a call's participant list is kept when its bridge no longer reports the call as running, for example
     * after the bridge has restarted. This gives the participants time to rejoin.
     */
    private static final Duration REJOIN_GRACE = Duration.ofSeconds(10);

    private static final Pattern WORD = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Pattern CAPACITY = Pattern.compile("[1-9][0-9]?|" + LiveCall.MAX_MEMBERS);
    private static final Pattern COUNT = Pattern.compile("[0-9]{1,3}");
    private static final Pattern TEXT = Pattern.compile("\\P{Cc}{1,1100}");

    private static final StanzaError TOO_OLD = StanzaError.of(
            Condition.NOT_ALLOWED,
            "this call bridge is too old for the cluster; upgrade it to the release of the nodes, and restart it");

    private final Cluster cluster;
    private final Timers timers;
    private final ComponentNames components;
    private final UnaryOperator<String> secretFingerprints;
    private final MeetingSpaceStore spaces;
    private final LiveCallStore calls;
    private final GuestPolicyStore policy;
    private final BridgeHeartbeatMonitor heartbeats;

    /** The processes that have sent a report without seats, by domain. A bridge logs only the refusals of its heartbeats. */
    private final Map<String, String> outdatedInstances = new ConcurrentHashMap<>();

    CallBridgeRequestHandler(FeatureServices services, SecureRandom random) {
        this.cluster = services.cluster();
        this.timers = services.timers();
        this.components = new ComponentNames(services.callBridges(), services.domains());
        this.secretFingerprints = services::secretFingerprintOf;
        this.spaces = new MeetingSpaceStore(cluster.tables(), random);
        this.policy = new GuestPolicyStore(cluster.tables());
        this.calls = new LiveCallStore(cluster, timers::now, random);
        this.heartbeats = new BridgeHeartbeatMonitor(cluster, timers, calls.hosts());
    }

    void close() {
        heartbeats.close();
    }

    void heartbeat(IqRequest request) {
        fromBridge(request, domain -> {
            Element element = request.element();
            AvailableCallBridge host = new AvailableCallBridge(
                    domain,
                    attribute(element, "instance", WORD),
                    cluster.self().value(),
                    attribute(element, "media", WORD),
                    Integer.parseInt(attribute(element, "capacity", CAPACITY)),
                    new Placement(Objects.requireNonNullElse(element.attribute("site"), ""), false).site(),
                    element.attribute("warning") == null ? "" : attribute(element, "warning", TEXT),
                    secretFingerprints.apply(domain));
            if (host.instance().equals(outdatedInstances.get(domain))) {
                request.refuse(TOO_OLD);
                return;
            }
            outdatedInstances.remove(domain);
            Set<String> running = new HashSet<>();
            for (Element call : children(element, "call", CallProtocol.MAX_CALLS_PER_BRIDGE)) {
                running.add(attribute(call, "id", WORD));
            }
            heartbeats.received(host);
            recordReachedRates(element.attribute("reached-rates"));
            // If the bridge reports a call that this node does not know, catch up with the replicated log first.
            // Another node may have just started that call, and the answer must not tell the bridge that it has ended.
            CompletionStage<Void> current = hostedBy(domain).stream()
                                    .filter(call -> running.contains(call.id()))
                                    .count()
                            == running.size()
                    ? CompletableFuture.completedFuture(null)
                    : calls.catchUp();
            current.thenCompose(done -> calls.hosts().register(host))
                    .thenCompose(done -> maintain(domain, running))
                    .whenComplete((done, failure) -> {
                        if (failure == null) {
                            request.answer(claims(domain));
                        } else {
                            refuse(request, failure);
                        }
                    });
        });
    }

    /**
     * Ends calls that are idle or whose space has been deleted, and moves the calls of unavailable bridges and of drained
     * sites to another bridge.
     */
    private CompletionStage<Void> maintain(String domain, Set<String> running) {
        Instant now = timers.now();
        List<CompletionStage<?>> changes = new ArrayList<>();
        for (LiveCall call : calls.list()) {
            boolean orphaned = calls.hosts().available(call.bridge()) == null;
            if (!orphaned && !call.bridge().equals(domain)) {
                continue;
            }
            if (spaces.find(call.space()) == null) {
                changes.add(calls.end(call));
            } else if (calls.isIdle(call)) {
                changes.add(calls.endIfIdle(call));
            } else if (orphaned || calls.leavesDrainedHost(call)) {
                changes.add(calls.ensureHosted(call));
            } else if (running.contains(call.id())) {
                // The answer does not wait for this, so that an election does not delay it. The next heartbeat retries.
                calls.confirm(call);
            } else if (!call.isEmpty() && call.lastUsed().plus(REJOIN_GRACE).isBefore(now)) {
                changes.add(calls.update(call, row -> row.equals(call) ? row.interrupted(now) : row));
            }
        }
        // A change that fails is attempted again at the next heartbeat.
        return CompletableFuture.allOf(changes.stream()
                        .map(CompletionStage::toCompletableFuture)
                        .toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null);
    }

    private static void recordReachedRates(@Nullable String ids) {
        List<String> reached = ids == null ? List.of() : List.of(ids.split(" "));
        BridgeRates.ALL.stream().filter(rate -> reached.contains(rate.id())).forEach(LimitedRate::recordRefusal);
    }

    private List<LiveCall> hostedBy(String domain) {
        return calls.list().stream()
                .filter(call -> call.bridge().equals(domain))
                .toList();
    }

    private Element claims(String domain) {
        Element.Builder host = Element.of("host", CallProtocol.NAMESPACE)
                .attribute("time", String.valueOf(timers.now().toEpochMilli()));
        GuestPolicy rules = policy.get();
        for (LiveCall call : hostedBy(domain)) {
            MeetingSpace space = spaces.find(call.space());
            if (space != null) {
                host.child(claim(call, AdmissionGrants.of(spaces, space, rules)).build());
            }
        }
        return host.build();
    }

    private Element.Builder claim(LiveCall call, AdmissionGrants grants) {
        List<String> open = grants.all();
        List<Seat> seats = call.seating().seats();
        return Element.of("call", CallProtocol.NAMESPACE)
                .attribute("id", call.id())
                .attribute("locked", String.valueOf(call.locked()))
                .attribute("members", String.valueOf(call.members().size()))
                .attribute("waiting-room", String.valueOf(call.hasWaitingRoom(grants.space())))
                .attribute("admit-users", grants.space().admitsUsers() ? "true" : null)
                .attribute("waiting", String.valueOf(call.seating().waiting()))
                .attribute("seats", seats == null ? "unknown" : String.valueOf(seats.size()))
                .attribute("grants", String.join(" ", open))
                .attribute("kept-grants", joined(call.seating().kept().validWith(open)))
                .attribute("revoked-seats", joined(seatsOfLeavers(call, grants)));
    }

    private static @Nullable String joined(List<String> words) {
        return words.isEmpty() ? null : String.join(" ", words);
    }

    /** Returns the nicknames of the participants who have left the group or the members through which they were admitted. */
    private List<String> seatsOfLeavers(LiveCall call, AdmissionGrants grants) {
        List<@Nullable String> shared = Arrays.asList(grants.ownerGroup(), grants.member());
        Map<String, String> accounts = new HashMap<>();
        call.members().forEach(member -> accounts.put(member.connection().nickname(), member.account()));
        return Objects.requireNonNullElse(call.seating().seats(), List.<Seat>of()).stream()
                .filter(seat -> {
                    String account = accounts.get(seat.nickname());
                    return account != null
                            && shared.contains(seat.grant())
                            && grants.hasLeft(spaces, account, seat.grant());
                })
                .map(Seat::nickname)
                .toList();
    }

    /**
     * Answers with the rules, the seats and the invitation of one call. Unlike the answer to a heartbeat, it reflects
     * every change that was committed before the request.
     */
    void state(IqRequest request) {
        fromBridge(request, domain -> {
            String spaceId = attribute(request.element(), "space", WORD);
            calls.catchUp().whenComplete((done, failure) -> {
                LiveCall call = calls.inSpace(spaceId);
                MeetingSpace space = spaces.find(spaceId);
                if (failure != null) {
                    refuse(request, failure);
                } else if (call == null
                        || space == null
                        || !call.id().equals(request.element().attribute("call"))
                        || !call.bridge().equals(domain)) {
                    request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "the call has ended or moved"));
                } else {
                    request.answer(state(call, AdmissionGrants.of(spaces, space, policy.get())));
                }
            });
        });
    }

    private Element state(LiveCall call, AdmissionGrants grants) {
        Element.Builder claim = claim(call, grants);
        grants.invitationsByGrant().forEach(claim::child);
        for (Seat seat : Objects.requireNonNullElse(call.seating().seats(), List.<Seat>of())) {
            claim.child(seat.element(CallProtocol.NAMESPACE));
        }
        return Element.of("state", CallProtocol.NAMESPACE).child(claim.build()).build();
    }

    /** Records the participants and the seats of a call. */
    void report(IqRequest request) {
        fromBridge(request, domain -> {
            Element report = request.element();
            List<LiveCall.Member> members = new ArrayList<>();
            for (Element member : children(report, "member", LiveCall.MAX_MEMBERS + 1)) {
                members.add(new LiveCall.Member(
                        attribute(member, "account", TEXT),
                        attribute(member, "name", TEXT),
                        "true".equals(member.attribute("owner")),
                        new LiveCall.Connection(
                                member.attribute("nickname") == null ? "" : attribute(member, "nickname", WORD),
                                timers.now(),
                                "on".equals(member.attribute("audio")),
                                "on".equals(member.attribute("video")))));
            }
            Element list = report.child("seats", CallProtocol.NAMESPACE);
            if (list == null) {
                refuseOutdated(request, domain);
                return;
            }
            List<Seat> seats = children(list, "seat", Seat.MAX_PER_CALL).stream()
                    .map(Seat::of)
                    .toList();
            int waiting = Integer.parseInt(attribute(list, "waiting", COUNT));
            update(
                    request,
                    domain,
                    call -> call.withMembers(members, timers.now())
                            .withSeating(call.seating().withSeats(seats, waiting), timers.now()));
        });
    }

    private void refuseOutdated(IqRequest request, String domain) {
        AvailableCallBridge host = calls.hosts().available(domain);
        if (host != null) {
            outdatedInstances.put(domain, host.instance());
        }
        request.refuse(TOO_OLD);
    }

    /** Records that a moderator has switched the lock or the waiting room of a call, has removed an account, or has ended the call. */
    void moderate(IqRequest request) {
        fromBridge(request, domain -> {
            Element element = request.element();
            if (element.attribute("remove") != null) {
                String account = attribute(element, "remove", TEXT);
                update(request, domain, call -> call.withRemoved(account));
            } else if ("true".equals(element.attribute("end"))) {
                change(request, call -> calls.end(requireHostedBy(domain, call)));
            } else if (element.attribute("waiting-room") != null) {
                boolean on = attribute(element, "waiting-room", WORD).equals("true");
                update(request, domain, call -> call.withSeating(call.seating().withWaitingRoom(on), timers.now()));
            } else {
                boolean locked = attribute(element, "locked", WORD).equals("true");
                update(request, domain, call -> call.withLocked(locked));
            }
        });
    }

    private void update(IqRequest request, String domain, UnaryOperator<LiveCall> change) {
        change(request, call -> calls.update(call, current -> change.apply(requireHostedBy(domain, current))));
    }

    private static LiveCall requireHostedBy(String domain, LiveCall call) {
        if (!call.bridge().equals(domain)) {
            throw new MeetingSpaceException(ErrorCategory.MISSING, "another call bridge hosts the call");
        }
        return call;
    }

    /** Applies a change to the call that the request names, and answers with its outcome. */
    private void change(IqRequest request, Function<LiveCall, CompletionStage<?>> change) {
        LiveCall call = calls.inSpace(attribute(request.element(), "space", WORD));
        if (call == null || !call.id().equals(request.element().attribute("call"))) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "the call has ended"));
            return;
        }
        change.apply(call).whenComplete((done, failure) -> {
            if (failure == null) {
                request.answer();
            } else {
                refuse(request, failure);
            }
        });
    }

    private static void refuse(IqRequest request, Throwable failure) {
        Throwable cause = FailureCauses.cause(failure);
        boolean missing = cause instanceof MeetingSpaceException refused && refused.category() == ErrorCategory.MISSING;
        request.refuse(StanzaError.of(
                missing ? Condition.ITEM_NOT_FOUND : Condition.RESOURCE_CONSTRAINT, FailureCauses.describe(cause)));
    }

    /**
     * Calls {@code handler} with the domain of the call bridge that sent the request. Refuses the request if the sender
     * is not a call bridge, or if the handler finds it malformed.
     */
    private void fromBridge(IqRequest request, Consumer<String> handler) {
        if (!(request.iq().from() instanceof DomainJid from) || !components.isCallBridge(from.domain())) {
            request.refuse(StanzaError.of(Condition.FORBIDDEN, "only a call bridge may send this request"));
            return;
        }
        try {
            handler.accept(from.domain());
        } catch (MeetingSpaceException | IllegalArgumentException malformed) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, String.valueOf(malformed.getMessage())));
        }
    }

    private static String attribute(Element element, String name, Pattern format) {
        @Nullable String value = element.attribute(name);
        if (value == null || !format.matcher(value).matches()) {
            throw new MeetingSpaceException(
                    ErrorCategory.INVALID, "the attribute '" + name + "' is missing or invalid");
        }
        return value;
    }

    private static List<Element> children(Element element, String name, int max) {
        List<Element> children = element.children(name, CallProtocol.NAMESPACE);
        if (children.size() > max) {
            throw new MeetingSpaceException(ErrorCategory.INVALID, "the request has more than " + max + " children");
        }
        return children;
    }
}
