package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that, when the traffic has stopped, the {@link Picture} of each peer equals what a new login is told. The initial
 * presence of that login could repair a picture, so the pictures are first compared with what the peers have said about themselves.
 */
public final class PictureRule {
    static final String RESOURCE = "new";

    private final List<Peer> peers;

    /** A new login of each account. */
    private final Map<String, Client> logins = new TreeMap<>();

    private final List<String> violations = new ArrayList<>();

    /** Starts the new logins, which only request their rosters. */
    PictureRule(List<Peer> peers, @Nullable String room) {
        this.peers = peers;
        for (Peer peer : peers) {
            if (peer instanceof Client client) {
                client.setActive(true);
            }
            if (!peer.isComponent() && !logins.containsKey(peer.account())) {
                String user = peer.account().substring(0, peer.account().indexOf('@'));
                Client login = Client.unrecorded(
                        peer.world,
                        peer.cluster,
                        user,
                        new Client.Login(RESOURCE, "", false),
                        logins.isEmpty() ? room : null);
                logins.put(peer.account(), login);
                login.start();
            }
        }
    }

    /** Makes the new logins available, without taking offline messages, and lets one of them join the room. */
    public void sendInitialPresence() {
        for (Client login : logins.values()) {
            login.send("<presence><priority>-1</priority></presence>", null);
            login.setRoomStatus("");
        }
    }

    public void logOut() {
        logins.values().forEach(Peer::stop);
    }

    /** Describes what is wrong at this moment. */
    public List<String> violations() {
        violations.clear();
        for (Peer viewer :
                Stream.concat(peers.stream(), logins.values().stream()).toList()) {
            if (!viewer.isComponent() && !(viewer.isSettled() && viewer.picture.hasRoster)) {
                violations.add(viewer.name + " waits for an answer");
            }
            if (viewer.isComponent()) {
                checkCall(viewer);
            } else {
                checkRoster(viewer, logins.get(viewer.account()).picture);
            }
            if (viewer.isComponent() || viewer.own.status != null) {
                checkPresence(viewer);
            }
            checkOccupants(viewer);
        }
        return List.copyOf(violations);
    }

    private void checkRoster(Peer viewer, Picture told) {
        compare(viewer, "roster item", viewer.picture.roster, told.roster);
        if (viewer.own.status != null && !viewer.picture.requests.containsAll(told.requests)) {
            violations.add(viewer.name + " lacks a subscription request of " + told.requests);
        }
    }

    private void checkPresence(Peer viewer) {
        Map<String, String> expected = new TreeMap<>();
        for (Peer sender : peers) {
            String seen = viewer.picture.presence.get(sender.address());
            boolean isBroadcast = sender != viewer && sender.own.status != null && isSubscriber(viewer, sender);
            // A new login is not told of directed presence, which is right for as long as its sender upholds it.
            boolean isDirected =
                    sender.own.directed.contains(viewer.address()) && (!isBroadcast || Picture.DIRECTED.equals(seen));
            expected.put(sender.address(), isDirected ? seen : isBroadcast ? sender.own.status : null);
        }
        compare(viewer, "presence", viewer.picture.presence, expected);
    }

    private boolean isSubscriber(Peer viewer, Peer sender) {
        return viewer.account().equals(sender.account())
                || logins.get(sender.account()).picture.hasSubscription("from", viewer.account());
    }

    private void checkOccupants(Peer viewer) {
        Map<String, String> expected = new TreeMap<>();
        if (viewer.own.roomStatus != null) {
            peers.forEach(peer -> expected.put(peer.name, peer.own.roomStatus));
        }
        compare(viewer, "occupant", viewer.picture.occupants, expected);
    }

    private void checkCall(Peer bridge) {
        Set<String> ghosts = new TreeSet<>(bridge.picture.participants);
        peers.stream().filter(peer -> peer.own.isInCallOf(bridge)).forEach(peer -> {
            // A join is directed presence, which may have been in the broken socket of a plain component.
            if (!ghosts.remove(peer.address()) && !(bridge instanceof Component plain && plain.hasReconnected())) {
                violations.add(bridge.name + " lacks participant " + peer.address());
            }
        });
        ghosts.forEach(ghost -> violations.add(bridge.name + " still has participant " + ghost));
    }

    private void compare(Peer viewer, String kind, Map<String, ?> believed, Map<String, ?> expected) {
        Set<String> keys = new TreeSet<>(believed.keySet());
        keys.addAll(expected.keySet());
        for (String key : keys) {
            if (!key.endsWith(RESOURCE) && !Objects.equals(believed.get(key), expected.get(key))) {
                violations.add(viewer.name + " has " + kind + " " + key + " as [" + believed.get(key) + "], and not ["
                        + expected.get(key) + "]");
            }
        }
    }
}
