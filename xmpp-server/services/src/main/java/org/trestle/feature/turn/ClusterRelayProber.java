package org.trestle.feature.turn;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;

/**
 * Probes the cluster's relays from inside the site, with credentials issued for the probe. Blocking.
 */
public final class ClusterRelayProber {
    private static final Duration LIFETIME = Duration.ofMinutes(5);

    private final ClusterRelayRegistry relays;
    private final ReplicatedTurnCredentialStore tables;
    private final Supplier<Instant> clock;
    private final SecureRandom random;

    /** One probe and its result. */
    public record ProbeReport(String from, String to, Protocol transport, RelayProbeResult verdict) {}

    public ClusterRelayProber(
            ClusterRelayRegistry relays,
            ReplicatedTurnCredentialStore tables,
            Supplier<Instant> clock,
            SecureRandom random) {
        this.relays = relays;
        this.tables = tables;
        this.clock = clock;
        this.random = random;
    }

    /**
     * Runs a probe over each of the given transports.
     *
     * @param from a node name; empty for the first relay that accepts allocations
     * @param to another node name; empty for each other relay that accepts allocations, or the same relay if there is
     *     no other
     */
    public List<ProbeReport> run(String from, String to, List<Protocol> transports) throws ConsoleException {
        List<ClusterRelayRegistry.KnownRelay> alive = relays.all().stream()
                .filter(each -> each.alive() && each.relay().accepting())
                .toList();
        if (alive.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "no relay accepts allocations; \"turn enable\" starts this node's relay");
        }
        IssuedCredentials issued = tables.credentials().issue("turn-probe", LIFETIME, clock.get());
        if (issued == null && !tables.credentials().timeLimited()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the probe uses time-limited credentials, which are switched off; type "
                            + "\"turn short_term_credentials_mode enable\"");
        }
        if (issued == null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "there is no key for issuing credentials; type \"turn credentials rotate\"");
        }
        RelayProbe probe = new RelayProbe(new ProbeLogin(issued.username(), issued.password()), random);
        ClusterRelayRegistry.KnownRelay first = from.isEmpty() ? alive.get(0) : named(from);
        List<ClusterRelayRegistry.KnownRelay> others = to.isEmpty()
                ? alive.stream().filter(each -> !each.equals(first)).toList()
                : List.of(named(to));
        List<ProbeReport> results = new ArrayList<>();
        for (ClusterRelayRegistry.KnownRelay other : others.isEmpty() ? List.of(first) : others) {
            for (Protocol transport : transports) {
                if (transport != Protocol.TLS
                        || (first.relay().tlsPort() != 0 && other.relay().tlsPort() != 0)) {
                    ProbeTarget source = target(first, transport);
                    ProbeTarget destination = target(other, transport);
                    RelayProbeResult verdict = ambiguity(List.of(first, other), relays.all(), transport)
                            .orElseGet(() -> probe.run(source, destination));
                    results.add(new ProbeReport(first.name(), other.name(), transport, verdict));
                }
            }
        }
        return results;
    }

    /**
     * Returns a failure if a running relay has the address of a probed one. An answer from that address could come from either, as
     * in containers that all have the same private address.
     */
    static Optional<RelayProbeResult> ambiguity(
            List<ClusterRelayRegistry.KnownRelay> probed,
            List<ClusterRelayRegistry.KnownRelay> all,
            Protocol transport) {
        for (ClusterRelayRegistry.KnownRelay each : probed) {
            for (ClusterRelayRegistry.KnownRelay twin : all) {
                if (twin.alive()
                        && !twin.relay().node().equals(each.relay().node())
                        && hostOf(twin).equals(hostOf(each))
                        && portOf(twin, transport) == portOf(each, transport)) {
                    return Optional.of(new RelayProbeResult(
                            RelayProbeResult.Outcome.NOTHING_ARRIVED,
                            "the relays of " + each.name() + " and " + twin.name() + " both announce " + hostOf(each)
                                    + " port " + portOf(each, transport)
                                    + ", so at most one of them can be reached. Run "
                                    + "\"turn public-ip <address>\" on each node, with the address of its machine",
                            -1,
                            0));
                }
            }
        }
        return Optional.empty();
    }

    private ClusterRelayRegistry.KnownRelay named(String name) throws ConsoleException {
        for (ClusterRelayRegistry.KnownRelay each : relays.all()) {
            if (each.name().equals(name) || each.relay().node().value().equals(name)) {
                return each;
            }
        }
        throw new ConsoleException(
                ErrorCategory.MISSING, "no node named \"" + name + "\" has a relay; \"turn relays\" lists them");
    }

    private static ProbeTarget target(ClusterRelayRegistry.KnownRelay known, Protocol transport)
            throws ConsoleException {
        InetAddress host = NetUtil.createInetAddressFromIpAddressString(hostOf(known));
        if (host == null) {
            throw new ConsoleException("the relay of " + known.name() + " does not announce an IP address, but "
                    + known.relay().host());
        }
        return new ProbeTarget(known.name(), new InetSocketAddress(host, portOf(known, transport)), transport);
    }

    /**
     * Prefers the relay's private address, because many NATs do not let a node reach the public addresses of its own site. Public
     * addresses are tested by the separate probe from outside.
     */
    private static String hostOf(ClusterRelayRegistry.KnownRelay known) {
        String direct = known.relay().directHost();
        return direct.isEmpty() ? known.relay().host() : direct;
    }

    private static int portOf(ClusterRelayRegistry.KnownRelay known, Protocol transport) {
        return transport == Protocol.TLS
                ? known.relay().tlsPort()
                : known.relay().port();
    }
}
