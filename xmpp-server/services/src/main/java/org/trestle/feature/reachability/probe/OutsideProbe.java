package org.trestle.feature.reachability.probe;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.UnsupportedAddressTypeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.dns.SrvTargets;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.feature.reachability.ProbeTlsConnection;
import org.trestle.feature.reachability.ServerCertificateTrustCheck;
import org.trestle.feature.turn.checks.RelayPathChecks;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CheckResult;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.RelayReachabilityProbe;

/**
 * Tests a cluster as an outside client uses it: its DNS names, certificates, client ports, TURN ports and relay ports.
 * The checks run concurrently, because each blocked port costs a timeout. An instance runs once.
 */
public final class OutsideProbe {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int DEFAULT_CLIENT_PORT = 5222;
    private static final int DEFAULT_TURN_PORT = 3478;

    /**
     * The maximum number of addresses that are probed for each service or name, so that a large DNS answer cannot cause
     * unlimited connections.
     */
    private static final int MAX_TARGETS = 16;

    private static final String PUBLISH =
            "publish the records that \"dns expected --public\" prints in the public zone";

    private final ProbeTargetsAndCredentials ticket;
    private final DnsResolver resolver;
    private final ServerCertificateTrustCheck trust;
    private final Executor threads;
    private final Set<InetAddress> clientAddresses = ConcurrentHashMap.newKeySet();
    private volatile String ownAddress = "";

    /** @param threads must start a thread for each task, because tasks wait for each other */
    public OutsideProbe(
            ProbeTargetsAndCredentials ticket,
            DnsResolver resolver,
            ServerCertificateTrustCheck trust,
            Executor threads) {
        this.ticket = ticket;
        this.resolver = resolver;
        this.trust = trust;
        this.threads = threads;
    }

    /** Runs all checks. Blocks for a few seconds, and for longer if TCP ports are blocked. */
    public OutsideReport run() {
        long started = System.nanoTime();
        List<Supplier<List<OutsideCheck>>> tasks = new ArrayList<>();
        ticket.domains().forEach(domain -> tasks.add(() -> clients(domain)));
        ticket.joinNames().forEach(name -> tasks.add(() -> joinName(name)));
        ticket.relays().forEach(relay -> tasks.add(() -> relay(relay)));
        List<OutsideCheck> checks = new ArrayList<>(concurrently(tasks.stream()));
        if (ticket.token().isEmpty()) {
            checks.addAll(publishedRelays(ticket.domains().get(0)));
        }
        return new OutsideReport(ownAddress, Instant.now(), Duration.ofNanos(System.nanoTime() - started), checks);
    }

    /** Submits the report to a node over HTTPS, and returns the node's reply, or null if no node is reachable. */
    public ExternalProbeReportSender.@Nullable Reply submit(OutsideReport report) {
        Set<InetAddress> addresses = new LinkedHashSet<>(clientAddresses);
        ticket.nodes().forEach(node -> addresses.addAll(resolver.addressesOrNone(node.host())));
        addresses.removeIf(ticket.inside()::contains);
        return new ExternalProbeReportSender(ticket, threads).send(report, addresses);
    }

    private List<OutsideCheck> clients(String domain) {
        String ascii = SubjectAltNames.ascii(domain);
        SrvTargets startTls = srv("_xmpp-client._tcp." + ascii);
        SrvTargets directTls = srv("_xmpps-client._tcp." + ascii);
        List<OutsideCheck> checks = new ArrayList<>();
        Map<InetSocketAddress, Boolean> targets = new LinkedHashMap<>();
        addTargets(startTls.all(), false, targets, checks);
        addTargets(directTls.all(), true, targets, checks);
        if (startTls.all().isEmpty() && directTls.all().isEmpty()) {
            // Without SRV records, clients connect to the domain itself (RFC 6120 section 3.2.2).
            List<InetAddress> fallback = startTls.answered() ? resolver.addressesOrNone(ascii) : List.of();
            if (fallback.isEmpty()) {
                checks.add(new OutsideCheck(
                        Subject.DNS,
                        domain,
                        0,
                        new CheckResult(
                                startTls.answered() ? CheckOutcome.FAILED : CheckOutcome.NOT_VERIFIED,
                                "outside clients cannot find " + domain + ": " + startTls.description(),
                                startTls.answered()
                                        ? PUBLISH
                                        : "check this machine's resolver, or name one with --resolver")));
            } else {
                addTargets(
                        List.of(new SrvTargets.Target(ascii, DEFAULT_CLIENT_PORT, fallback)), false, targets, checks);
            }
        }
        if (checks.isEmpty()) {
            checks.add(OutsideCheck.verified(
                    Subject.DNS, domain, 0, "DNS leads clients of " + domain + " to public addresses"));
        }
        if (targets.isEmpty()) {
            checks.replaceAll(check -> new OutsideCheck(Subject.DOMAIN, check.host(), 0, check.result()));
            // DNS gave no usable address. Test the nodes' ports at the addresses that the cluster supplied, so that one
            // run reports all problems.
            for (ProbeTargetsAndCredentials.NodeEndpoints node : ticket.nodes()) {
                resolver.addressesOrNone(node.host()).stream()
                        .filter(address -> !ticket.inside().contains(address))
                        .forEach(address -> targets.put(new InetSocketAddress(address, node.clientPort()), false));
            }
        }
        targets.keySet().forEach(target -> clientAddresses.add(target.getAddress()));
        checks.addAll(concurrently(targets.entrySet().stream()
                .limit(MAX_TARGETS)
                .map(target -> () -> clientPort(domain, target.getKey(), target.getValue()))));
        return checks;
    }

    private List<OutsideCheck> clientPort(String domain, InetSocketAddress target, boolean directTls) {
        return hasRoute(target.getAddress())
                ? ClientPortCheck.run(domain, target, directTls, trust)
                : List.of(noRoute(Subject.CLIENT_PORT, target.getAddress(), target.getPort()));
    }

    private void addTargets(
            List<SrvTargets.Target> published,
            boolean directTls,
            Map<InetSocketAddress, Boolean> targets,
            List<OutsideCheck> checks) {
        for (SrvTargets.Target target : published) {
            if (target.addresses().isEmpty()) {
                checks.add(OutsideCheck.failed(
                        Subject.DNS, target.host(), 0, target.host() + " has no address in public DNS", PUBLISH));
            }
            for (InetAddress address : target.addresses()) {
                if (ticket.inside().contains(address)) {
                    checks.add(privateRecord(Subject.DNS, target.host(), address));
                } else {
                    targets.putIfAbsent(new InetSocketAddress(address, target.port()), directTls);
                }
            }
        }
    }

    private static OutsideCheck privateRecord(Subject subject, String name, InetAddress address) {
        return OutsideCheck.failed(
                subject,
                name,
                0,
                "from outside, " + name + " resolves to the private address " + NetUtil.toAddressString(address),
                "publish the public address in the public zone, and the private one only in the internal zone");
    }

    private List<OutsideCheck> joinName(String joinName) {
        String host = CallJoinPageHostCheck.host(joinName);
        List<InetAddress> addresses = resolver.addressesOrNone(host);
        if (addresses.isEmpty()) {
            return List.of(CallJoinPageHostCheck.unresolved(joinName));
        }
        CallJoinPageHostCheck check = new CallJoinPageHostCheck(
                ticket.nodes().stream()
                        .map(ProbeTargetsAndCredentials.NodeEndpoints::identity)
                        .collect(Collectors.toSet()),
                trust,
                TIMEOUT);
        return concurrently(addresses.stream().limit(MAX_TARGETS).map(address -> () -> {
            if (ticket.inside().contains(address)) {
                return List.of(privateRecord(Subject.JOIN_NAME, host, address));
            }
            if (!hasRoute(address)) {
                return List.of(noRoute(Subject.JOIN_NAME, address, CallJoinPageHostCheck.port(joinName)));
            }
            // Turn "not verified" into a failure for an address that does not answer. This probe runs outside the
            // firewall, so guests cannot reach that address either.
            return check.at(joinName, address).stream()
                    .map(each -> each.subject() == Subject.JOIN_NAME && each.outcome() == CheckOutcome.NOT_VERIFIED
                            ? OutsideCheck.failed(
                                    each.subject(), each.host(), each.port(), each.description(), each.remedy())
                            : each)
                    .toList();
        }));
    }

    /**
     * Tests the TURN relays in the domain's SRV records. If there are none, tests the default TURN port at the
     * addresses of the XMPP servers.
     */
    private List<OutsideCheck> publishedRelays(String domain) {
        Set<InetSocketAddress> relays = new LinkedHashSet<>();
        srv("_turn._udp." + SubjectAltNames.ascii(domain))
                .all()
                .forEach(target -> target.addresses()
                        .forEach(address -> relays.add(new InetSocketAddress(address, target.port()))));
        if (relays.isEmpty()) {
            clientAddresses.forEach(address -> relays.add(new InetSocketAddress(address, DEFAULT_TURN_PORT)));
        }
        return concurrently(relays.stream().limit(MAX_TARGETS).map(relay -> () -> {
            String host = NetUtil.toAddressString(relay.getAddress());
            return relay(
                    new ProbeTargetsAndCredentials.RelayEndpoints(host, relay.getPort(), host, List.of(), "", null));
        }));
    }

    private List<OutsideCheck> relay(ProbeTargetsAndCredentials.RelayEndpoints relay) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(relay.host());
        if (address == null || ticket.inside().contains(address)) {
            return List.of(RelayPathChecks.privateAddress(relay.host(), relay.port()));
        }
        if (!hasRoute(address)) {
            return List.of(noRoute(Subject.TURN_UDP, address, relay.port()));
        }
        InetSocketAddress plain = new InetSocketAddress(address, relay.port());
        List<ProbeTarget> targets = new ArrayList<>(List.of(
                new ProbeTarget(relay.host(), plain, ProbeTarget.Protocol.UDP),
                new ProbeTarget(relay.host(), plain, ProbeTarget.Protocol.TCP)));
        relay.tlsPorts()
                .forEach(port -> targets.add(
                        new ProbeTarget(relay.host(), new InetSocketAddress(address, port), ProbeTarget.Protocol.TLS)));
        Set<ProbeTarget> answering = ConcurrentHashMap.newKeySet();
        List<OutsideCheck> checks =
                new ArrayList<>(concurrently(targets.stream().map(target -> () -> {
                    RelayReachabilityProbe.Listener listener =
                            new RelayReachabilityProbe(new SecureRandom()).listener(target);
                    InetAddress seenAs = listener.seenAs();
                    if (seenAs != null && (ownAddress.isEmpty() || target.protocol() == ProbeTarget.Protocol.UDP)) {
                        ownAddress = NetUtil.toAddressString(seenAs);
                    }
                    if (listener.answered()) {
                        answering.add(target);
                    }
                    return List.of(RelayPathChecks.listener(
                            relay.host(),
                            target.address().getPort(),
                            target.protocol() == ProbeTarget.Protocol.UDP,
                            listener.answered()));
                })));
        targets.stream()
                .filter(target -> target.protocol() == ProbeTarget.Protocol.TLS && answering.contains(target))
                .findFirst()
                .ifPresent(target -> checks.addAll(relayCertificate(relay, target.address())));
        checks.add(RelayPathChecks.sampleRange(
                relay, targets.stream().filter(answering::contains).findFirst().orElse(null)));
        return checks;
    }

    /**
     * Checks a TURN relay's TLS host name as a browser would: the name must resolve to the relay, and the relay's
     * certificate must be valid for it.
     */
    private List<OutsideCheck> relayCertificate(
            ProbeTargetsAndCredentials.RelayEndpoints relay, InetSocketAddress target) {
        String name = relay.tlsHost();
        if (!resolver.addressesOrNone(name).contains(target.getAddress())) {
            return List.of(OutsideCheck.failed(
                    Subject.DNS,
                    name,
                    target.getPort(),
                    "from outside, the relay's name " + name + " does not resolve to " + relay.host(),
                    "publish that address in the public zone, or choose another name with \"turn name <name>\""));
        }
        try (ProbeTlsConnection connection = new ProbeTlsConnection(TIMEOUT)) {
            connection.connect(target);
            return List.of(trust.check(connection.startTls(name, "stun.turn"), name, name, target.getPort()));
        } catch (IOException broken) {
            return List.of(OutsideCheck.notVerified(
                    Subject.CERTIFICATE,
                    name,
                    target.getPort(),
                    "the certificate of the relay " + name + " could not be read: " + ProbeTlsConnection.reason(broken),
                    "run the probe again"));
        }
    }

    /** Returns whether this machine has a route to the address. Connecting a UDP socket sends nothing. */
    private static boolean hasRoute(InetAddress address) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(address, DEFAULT_TURN_PORT));
            return true;
        } catch (IOException | UnsupportedAddressTypeException noRoute) {
            return false;
        }
    }

    private static OutsideCheck noRoute(Subject subject, InetAddress address, int port) {
        String host = NetUtil.toAddressString(address);
        return OutsideCheck.notVerified(
                subject,
                host,
                port,
                "port " + port + " of " + host + " was not tested: the probe's machine has no route to it",
                "run the probe on a machine with " + (host.contains(":") ? "IPv6" : "IPv4") + " connectivity");
    }

    private SrvTargets srv(String service) {
        return SrvTargets.of(resolver, service).toCompletableFuture().join();
    }

    private List<OutsideCheck> concurrently(Stream<Supplier<List<OutsideCheck>>> tasks) {
        List<CompletableFuture<List<OutsideCheck>>> started =
                tasks.map(task -> CompletableFuture.supplyAsync(task, threads)).toList();
        return started.stream().flatMap(task -> task.join().stream()).distinct().toList();
    }
}
