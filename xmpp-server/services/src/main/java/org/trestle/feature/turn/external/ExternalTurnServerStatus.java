package org.trestle.feature.turn.external;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.turn.probe.AllocationProbe.Result;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Login;

/**
 * The status of an external TURN server as seen from this node.
 *
 * @param hosts the result for each of its addresses
 */
public record ExternalTurnServerStatus(Status status, List<Host> hosts) {
    /** The maximum number of addresses probed for one name. */
    private static final int MAX_ADDRESSES = 8;

    /** Tries to allocate on one endpoint of a server. */
    @FunctionalInterface
    public interface Probe {
        Result run(ProbeTarget target, ProbeLogin login);
    }

    /** The status values of Cisco Meeting Server's API. */
    public enum Status {
        SUCCESS("success"),
        /** The name does not resolve. */
        DNS_FAILURE("dnsFailure"),
        /** The server does not answer or refuses to allocate. */
        CONNECT_FAILURE("connectFailure"),
        /** The server rejects the credentials. */
        AUTHENTICATION_FAILURE("authenticationFailure");

        private final String apiName;

        Status(String apiName) {
            this.apiName = apiName;
        }

        public String apiName() {
            return apiName;
        }
    }

    /** One address and the result of probing it. */
    public record Host(InetSocketAddress address, Result found) {}

    /**
     * Tries to allocate on each address of the server, over UDP or TCP, whichever answers. Blocks for a few seconds.
     */
    static ExternalTurnServerStatus of(
            ExternalTurnServer relay, RelayAddressTracker.Resolver names, Probe probe, Instant now) {
        String name = relay.serverHost();
        InetAddress[] addresses;
        try {
            addresses = name.isEmpty() ? new InetAddress[0] : names.addresses(name);
        } catch (UnknownHostException unknown) {
            addresses = new InetAddress[0];
        }
        if (addresses.length == 0) {
            return new ExternalTurnServerStatus(Status.DNS_FAILURE, List.of());
        }
        Login login = AdvertisedTurnServers.login(relay, "trestle", now);
        ProbeLogin shown =
                login == null ? new ProbeLogin("nobody", "none") : new ProbeLogin(login.username(), login.password());
        List<Host> hosts = new ArrayList<>();
        Arrays.stream(addresses).limit(MAX_ADDRESSES).forEach(address -> hosts.add(host(relay, address, probe, shown)));
        return new ExternalTurnServerStatus(status(hosts), hosts);
    }

    private static Host host(ExternalTurnServer relay, InetAddress address, Probe probe, ProbeLogin login) {
        List<Host> tried = new ArrayList<>();
        for (Protocol transport : relay.transports()) {
            int port = transport == Protocol.UDP ? relay.udpPort() : relay.tcpPort();
            InetSocketAddress endpoint = new InetSocketAddress(address, port);
            tried.add(new Host(endpoint, probe.run(new ProbeTarget(relay.serverHost(), endpoint, transport), login)));
            if (tried.getLast().found().answered()) {
                return tried.getLast();
            }
        }
        return tried.get(0);
    }

    private static Status status(List<Host> hosts) {
        if (hosts.stream().anyMatch(host -> host.found().allocated())) {
            return Status.SUCCESS;
        }
        return hosts.stream().anyMatch(host -> host.found().refusesLogin())
                ? Status.AUTHENTICATION_FAILURE
                : Status.CONNECT_FAILURE;
    }
}
