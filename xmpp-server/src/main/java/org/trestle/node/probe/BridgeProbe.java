package org.trestle.node.probe;

import java.net.IDN;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.dns.Places;
import org.trestle.node.dns.Places.Place;
import org.trestle.node.dns.Resolver;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.LoginJournal;
import org.trestle.node.people.Settled;
import org.trestle.node.settings.SharedSettings;
import org.trestle.turn.journal.Printable;
import org.trestle.turn.journal.RefusalBook;

/**
 * Performs, from every node, the steps by which a call bridge connects, without displacing the real one. Thread-safe.
 */
public final class BridgeProbe {
    private static final String SERVICE = "_xmpp-component._tcp.";
    private static final String SUBJECT = "probe.callbridge";
    private static final Duration LATELY = Duration.ofMinutes(10);
    private static final long LEADER_MILLIS = 1500;

    private final Parts with;
    private final Knock knock;
    private final LongSupplier nanos;

    /** Probes one address as the call bridge and returns the steps; see {@link BridgeKnock#at}. */
    @FunctionalInterface
    interface Knock {
        List<Step> at(String jid, String domain, String host, InetAddress address, int port);
    }

    /**
     * The dependencies of the probe.
     *
     * @param threads runs blocking work
     */
    public record Parts(
            Cluster cluster,
            SharedSettings settings,
            CallBridges callBridges,
            LoginJournal journal,
            Settled settled,
            Resolver resolver,
            Everyone everyone,
            Executor threads) {}

    public BridgeProbe(Parts with) {
        this(with, BridgeKnock::at, System::nanoTime);
    }

    BridgeProbe(Parts with, Knock knock, LongSupplier nanos) {
        this.with = with;
        this.knock = knock;
        this.nanos = nanos;
        with.everyone()
                .answer(
                        SUBJECT,
                        name -> here(name)
                                .thenApply(
                                        steps -> steps.stream().map(Step::row).toList()));
    }

    CompletionStage<Everyone.Answers> everywhere(String name) {
        return with.everyone().ask(SUBJECT, name);
    }

    private CompletionStage<List<Step>> here(String name) {
        String domain = with.settings().domain();
        CallBridge bridge = with.callBridges().find(name);
        if (domain == null || bridge == null) {
            String missing = domain == null ? "the domain" : "the call bridge " + name;
            return CompletableFuture.completedFuture(
                    List.of(Step.failed("secret", "this node does not know " + missing)));
        }
        String ascii = IDN.toASCII(domain, IDN.ALLOW_UNASSIGNED);
        String jid = bridge.name() + "." + domain;
        return Places.of(with.resolver(), SERVICE + ascii)
                .thenCompose(places -> way(jid, ascii, places))
                .thenCombine(leader(), (steps, leader) -> {
                    steps.add(secret(jid, bridge));
                    steps.add(leader);
                    return steps;
                });
    }

    /** Returns a failed step for each node certificate that lacks a name that call bridges use. */
    CompletionStage<List<Step>> misnamed() {
        String domain = with.settings().domain();
        List<CallBridge> known = with.callBridges().list();
        if (domain == null || known.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        String ascii = IDN.toASCII(domain, IDN.ALLOW_UNASSIGNED);
        return Places.of(with.resolver(), SERVICE + ascii)
                .thenCompose(places -> way(known.get(0).name() + "." + domain, ascii, places))
                .thenApply(steps -> steps.stream()
                        .filter(step -> !step.success() && step.name().equals(Step.CERTIFICATE))
                        .toList());
    }

    /** Returns whether any call bridge is connected to any node. */
    boolean isAnyConnected() {
        String domain = with.settings().domain();
        return with.callBridges().list().stream()
                .anyMatch(bridge -> !with.cluster()
                        .directory()
                        .attachments(bridge.name() + "." + domain)
                        .isEmpty());
    }

    private CompletionStage<List<Step>> way(String jid, String domain, Places places) {
        List<Step> steps = new ArrayList<>();
        steps.add(new Step("srv", !places.all().isEmpty(), places.words()));
        CompletionStage<List<Step>> all = CompletableFuture.completedFuture(steps);
        for (Place place : places.all()) {
            CompletionStage<List<Step>> one = place.addresses().isEmpty()
                    ? CompletableFuture.completedFuture(
                            List.of(Step.failed("address", place.host() + " has no address")))
                    : CompletableFuture.supplyAsync(
                            () -> knock.at(
                                    jid, domain, place.host(), place.addresses().get(0), place.port()),
                            with.threads());
            all = all.thenCombine(one, (some, more) -> {
                some.addAll(more);
                return some;
            });
        }
        return all;
    }

    /**
     * Shows the fingerprint of the secret, so that operators can compare the nodes. A call bridge that was recently
     * refused probably has a different secret.
     */
    private Step secret(String jid, CallBridge bridge) {
        String known = "this node knows the secret " + bridge.fingerprint();
        boolean isConnected = !with.cluster().directory().attachments(jid).isEmpty();
        String refused = isConnected ? null : refused(bridge.name(), jid);
        if (refused != null) {
            return Step.failed("secret", known + ", and the call bridge was refused here: " + refused);
        }
        return Step.done("secret", known + (isConnected ? ", with which the call bridge is connected" : ""));
    }

    private @Nullable String refused(String name, String jid) {
        Instant since = Instant.now().minus(LATELY);
        String shown = Printable.quoted(jid, RefusalBook.NAME_SHOWN);
        return with.journal().refusals().stream()
                .filter(line -> line.cause().isOfComponent()
                        && shown.equals(line.username())
                        && line.last().isAfter(since)
                        && with.settled().isOpen(line.last(), name, jid))
                .findFirst()
                .map(line -> line.detail())
                .orElse(null);
    }

    private CompletionStage<Step> leader() {
        long asked = nanos.getAsLong();
        return with.cluster()
                .tables()
                .barrier()
                .handle((done, lost) -> lost == null)
                .toCompletableFuture() // Time out a private copy, because other callers may wait for the same barrier.
                .completeOnTimeout(false, LEADER_MILLIS, TimeUnit.MILLISECONDS)
                .thenApply(there -> there
                        ? Step.done("leader", "the round trip to the leader took " + millis(asked) + " ms")
                        : Step.failed("leader", "no leader answers this node; \"xmpp cluster status\" says why"));
    }

    private long millis(long since) {
        return TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - since);
    }
}
