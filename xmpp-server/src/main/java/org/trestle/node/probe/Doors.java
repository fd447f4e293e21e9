package org.trestle.node.probe;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.console.Purpose;
import org.trestle.node.dns.Resolver;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.Everyone.Answers;

/**
 * Checks that the client and component ports are reachable. A node cannot see the firewall in front of it, so each node
 * probes the ports of the others. Thread-safe.
 */
public final class Doors {
    private static final String SUBJECT = "probe.doors";

    /**
     * Marks the shared port in place of a purpose. Nodes of a version that does not probe this port ignore its rows.
     */
    private static final String SHARED = "shared";

    private final Parts with;
    private final Function<Set<InetSocketAddress>, Map<InetSocketAddress, String>> knock;

    /**
     * The dependencies of the probe.
     *
     * @param componentPort this node's component port; the other nodes are assumed to use the same
     * @param sharedPort likewise for the shared port; 0 if there is none
     * @param open whether this node accepts clients; a draining or fenced node closes its ports on purpose
     * @param bridgesConnected whether call bridges are configured and all of them are connected
     * @param threads runs blocking work
     */
    public record Parts(
            Cluster cluster,
            Everyone everyone,
            Resolver resolver,
            int componentPort,
            int sharedPort,
            BooleanSupplier open,
            BooleanSupplier bridgesConnected,
            Executor threads) {}

    /** A port of a node. The purpose is given by its JSON identifier. */
    private record Door(String node, String purpose, String port) {}

    public Doors(Parts with) {
        this(with, DoorKnock::at);
    }

    /** @param knock see {@link DoorKnock#at} */
    Doors(Parts with, Function<Set<InetSocketAddress>, Map<InetSocketAddress, String>> knock) {
        this.with = with;
        this.knock = knock;
        with.everyone().answer(SUBJECT, question -> CompletableFuture.supplyAsync(this::seen, with.threads()));
    }

    /**
     * Returns this node's ports while they are open, and the ports of the other nodes with the connection error, which
     * is empty on success.
     */
    private List<List<String>> seen() {
        Map<Door, Set<InetSocketAddress>> doors = new LinkedHashMap<>();
        for (Peer peer : with.cluster().status().peers()) {
            boolean isHere = peer.id().equals(with.cluster().self());
            if (isHere ? with.open().getAsBoolean() : peer.up()) {
                Set<InetAddress> addresses = isHere ? Set.of() : addresses(peer);
                door(doors, peer, Purpose.LOGINS.word(), peer.client().port(), addresses);
                door(doors, peer, Purpose.BRIDGES.word(), with.componentPort(), addresses);
                if (with.sharedPort() != 0) {
                    door(doors, peer, SHARED, with.sharedPort(), addresses);
                }
            }
        }
        Map<InetSocketAddress, String> shut =
                knock.apply(doors.values().stream().flatMap(Set::stream).collect(Collectors.toSet()));
        List<List<String>> rows = new ArrayList<>();
        doors.forEach((door, places) -> {
            List<String> met =
                    places.stream().map(place -> shut.getOrDefault(place, "")).toList();
            String obstacle = met.isEmpty() || met.contains("") ? "" : met.get(0);
            rows.add(List.of(door.node(), door.purpose(), door.port(), obstacle));
        });
        return rows;
    }

    private static void door(
            Map<Door, Set<InetSocketAddress>> doors, Peer peer, String purpose, int port, Set<InetAddress> addresses) {
        doors.put(
                new Door(peer.name(), purpose, Integer.toString(port)),
                addresses.stream()
                        .map(address -> new InetSocketAddress(address, port))
                        .collect(Collectors.toCollection(LinkedHashSet::new)));
    }

    /** Behind NAT, other nodes may reach a node only at its cluster address. */
    private Set<InetAddress> addresses(Peer peer) {
        return Stream.of(peer.client().host(), peer.cluster().host())
                .distinct()
                .flatMap(host -> at(host).stream())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Returns no addresses for a name that does not resolve; "dns check" reports that. */
    private List<InetAddress> at(String host) {
        try {
            return List.of(with.resolver().addresses(host));
        } catch (UnknownHostException nowhere) {
            return List.of();
        }
    }

    CompletionStage<List<Finding>> look() {
        return with.everyone().ask(SUBJECT).thenApply(this::findings);
    }

    private List<Finding> findings(Answers answers) {
        List<Door> open = new ArrayList<>();
        Map<Door, List<String>> met = new HashMap<>();
        answers.rows()
                .forEach((node, rows) -> rows.forEach(row -> {
                    Door door = new Door(row.get(0), row.get(1), row.get(2));
                    if (door.node().equals(node)) {
                        open.add(door);
                    } else {
                        met.computeIfAbsent(door, first -> new ArrayList<>()).add(row.get(3));
                    }
                }));
        Set<String> shared = open.stream()
                .filter(door -> door.purpose().equals(SHARED)
                        && met.getOrDefault(door, List.of()).contains(""))
                .map(Door::node)
                .collect(Collectors.toSet());
        open.removeIf(door -> met.getOrDefault(door, List.of("")).contains(""));
        List<Finding> found = new ArrayList<>();
        for (Purpose purpose : Purpose.values()) {
            List<Door> shut = open.stream()
                    .filter(door -> door.purpose().equals(purpose.word()))
                    .toList();
            if (!shut.isEmpty()) {
                found.add(finding(
                        purpose,
                        shut,
                        met.getOrDefault(shut.get(0), List.of("")).get(0),
                        purpose == Purpose.LOGINS ? shared : Set.of()));
            }
        }
        return found;
    }

    /**
     * Reports an outage only if the queried node itself is unreachable, because clients and call bridges fail over to
     * other nodes.
     *
     * @param shared the nodes whose shared port serves this purpose and is reachable
     */
    private Finding finding(Purpose purpose, List<Door> shut, String obstacle, Set<String> shared) {
        List<String> nodes = shut.stream().map(Door::node).toList();
        boolean isHere = with.cluster().status().peers().stream()
                .anyMatch(peer -> peer.id().equals(with.cluster().self())
                        && nodes.contains(peer.name())
                        && !shared.contains(peer.name()));
        String otherWay = nodes.stream().filter(shared::contains).collect(Collectors.joining(", "));
        boolean isOpenToSome =
                purpose == Purpose.BRIDGES && with.bridgesConnected().getAsBoolean();
        String port = shut.stream().map(Door::port).distinct().collect(Collectors.joining(" or "));
        return new Finding(
                Layer.NETWORK,
                isHere && !isOpenToSome ? Set.of(purpose) : Set.of(),
                "no other node can reach port " + port + " of " + String.join(", ", nodes) + ": " + obstacle
                        + (isOpenToSome ? "; the call bridges are connected nevertheless" : "")
                        + (otherWay.isEmpty() ? "" : "; users can connect through the shared port of " + otherWay),
                "allow TCP to port " + port + " of " + String.join(", ", nodes) + " in the firewall, from "
                        + (purpose == Purpose.LOGINS
                                ? "everybody"
                                : "call bridges and from the other nodes, which probe it"));
    }
}
