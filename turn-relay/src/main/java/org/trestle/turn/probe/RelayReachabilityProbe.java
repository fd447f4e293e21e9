package org.trestle.turn.probe;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.probe.ProbeClient.ProbeFailedException;

/**
 * Tests the path between this host and one relay: its listening ports, and a sample of its relay ports. Unlike {@link
 * RelayProbe}, it sends to the relay ports from an ordinary socket, so the packets cross every firewall in between.
 * Blocking.
 */
public final class RelayReachabilityProbe {
    private static final int ROUNDS = 3;
    private static final int WAIT_MILLIS = 500;
    private static final int PAYLOAD_BYTES = 32;

    /**
     * The minimum time to wait for a packet. Even after the overall deadline has passed, the probe waits this long, so
     * that it still reads a packet that has already arrived.
     */
    private static final int POLL_MILLIS = 3;

    private final SecureRandom random;

    /**
     * The result for a listening port.
     *
     * @param seenAs this host's address as the relay sees it; null if the relay did not answer
     */
    public record Listener(boolean answered, @Nullable InetAddress seenAs) {}

    /**
     * The result for the relay ports.
     *
     * @param blockedInbound the sampled ports at which no packet from this host arrived
     * @param blockedOutbound the sampled ports that received a packet, but whose reply did not arrive from that port
     * @param error why the ports could not be sampled; null if they were
     */
    public record PortSample(
            int sampled,
            List<Integer> blockedInbound,
            List<Integer> blockedOutbound,
            @Nullable RelayProbeResult error) {}

    public RelayReachabilityProbe(SecureRandom random) {
        this.random = random;
    }

    /** Tests whether the relay answers at a listening port. This needs no credentials. */
    public Listener listener(ProbeTarget target) {
        try (ProbeClient client = new ProbeClient(target, new ProbeLogin("", ""), random, 1)) {
            client.ping();
            TransportAddress mapped = client.mapped();
            return new Listener(true, mapped == null ? null : mapped.ip());
        } catch (ProbeFailedException | IOException silent) {
            return new Listener(false, null);
        }
    }

    /**
     * Creates allocations, which get random relay ports, and exchanges a packet with each of them. The inbound direction
     * is tested first, because an outbound packet would open the port in a stateful firewall.
     */
    public PortSample relayPorts(ProbeTarget target, ProbeLogin login, int samples) {
        List<ProbeClient> clients = new ArrayList<>();
        try (DatagramSocket peer = new DatagramSocket()) {
            Map<ProbeClient, TransportAddress> relayed = new LinkedHashMap<>();
            for (int i = 0; i < samples; i++) {
                ProbeClient client = new ProbeClient(target, login, random, 1);
                clients.add(client);
                relayed.put(client, client.allocate());
                TransportAddress self = client.mapped();
                if (self == null) {
                    throw new IOException("the relay did not report this host's address");
                }
                client.permit(self);
            }
            byte[] data = new byte[PAYLOAD_BYTES];
            random.nextBytes(data);
            Map<ProbeClient, TransportAddress> senders = inbound(peer, relayed, data);
            Set<TransportAddress> replied = outbound(peer, senders, data);
            List<Integer> blockedInbound = new ArrayList<>();
            List<Integer> blockedOutbound = new ArrayList<>();
            relayed.forEach((client, address) -> {
                if (!senders.containsKey(client)) {
                    blockedInbound.add(address.port());
                } else if (!replied.contains(address)) {
                    blockedOutbound.add(address.port());
                }
            });
            return new PortSample(samples, blockedInbound, blockedOutbound, null);
        } catch (ProbeFailedException stopped) {
            return new PortSample(0, List.of(), List.of(), stopped.verdict());
        } catch (IOException failed) {
            return new PortSample(
                    0, List.of(), List.of(), RelayProbeResult.nothing(String.valueOf(failed.getMessage())));
        } finally {
            clients.forEach(RelayReachabilityProbe::release);
        }
    }

    /**
     * Sends {@code data} from the socket {@code peer} to each client's relayed address. Returns the clients that
     * received it, each mapped to the source address that the relay reported.
     */
    private static Map<ProbeClient, TransportAddress> inbound(
            DatagramSocket peer, Map<ProbeClient, TransportAddress> relayed, byte[] data)
            throws IOException, ProbeFailedException {
        Map<ProbeClient, TransportAddress> senders = new LinkedHashMap<>();
        Map<ProbeClient, TransportAddress> waiting = new LinkedHashMap<>(relayed);
        for (int round = 0; round < ROUNDS && !waiting.isEmpty(); round++) {
            for (TransportAddress address : waiting.values()) {
                peer.send(new DatagramPacket(data, data.length, address.socketAddress()));
            }
            long deadline = System.nanoTime() + WAIT_MILLIS * 1_000_000L;
            for (ProbeClient client : waiting.keySet()) {
                int left = (int) ((deadline - System.nanoTime()) / 1_000_000);
                TransportAddress sender = client.senderOf(data, Math.max(POLL_MILLIS, left));
                if (sender != null) {
                    senders.put(client, sender);
                }
            }
            waiting.keySet().removeAll(senders.keySet());
        }
        return senders;
    }

    /**
     * Tests the outbound direction: each client sends {@code data} through its allocation to the socket {@code peer}.
     * Returns the source addresses of the packets that arrived there.
     */
    private static Set<TransportAddress> outbound(
            DatagramSocket peer, Map<ProbeClient, TransportAddress> senders, byte[] data)
            throws IOException, ProbeFailedException {
        Set<TransportAddress> replied = new HashSet<>();
        peer.setSoTimeout(WAIT_MILLIS);
        for (int round = 0; round < ROUNDS && replied.size() < senders.size(); round++) {
            for (Map.Entry<ProbeClient, TransportAddress> sender : senders.entrySet()) {
                sender.getKey().send(sender.getValue(), data);
            }
            for (int i = 0; i < senders.size(); i++) {
                DatagramPacket packet = new DatagramPacket(new byte[PAYLOAD_BYTES], PAYLOAD_BYTES);
                try {
                    peer.receive(packet);
                } catch (SocketTimeoutException lost) {
                    break;
                }
                replied.add(TransportAddress.of(packet.getAddress(), packet.getPort()));
            }
        }
        return replied;
    }

    private static void release(ProbeClient client) {
        try {
            client.close();
        } catch (IOException alreadyClosed) {
            // The relay ends the allocation anyway, when the connection closes or the lifetime expires.
        }
    }
}
