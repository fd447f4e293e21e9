package org.trestle.deploy.bench.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * A room whose occupants send messages to all.
 *
 * @param senders the messages of each occupant
 */
public record ChatRoom(String jid, MessageTracker messages, List<ClosedLoopTrafficSource> senders) {
    private static final int PARALLEL_OPENINGS = 100;

    /** Opens a room for every {@code size} consecutive clients, and replaces their stanza handlers. */
    public static List<ChatRoom> open(LoadGenerator generator, String name, List<ResumableClient> clients, int size)
            throws IOException {
        ChatRoom[] rooms = new ChatRoom[clients.size() / size];
        IntFunction<CompletableFuture<Void>> opening = i -> {
            rooms[i] = new ChatRoom(jidOf(name + i), new MessageTracker(size, generator::fail), new ArrayList<>());
            return rooms[i].admit(clients.subList(i * size, (i + 1) * size));
        };
        generator.forEach(rooms.length, PARALLEL_OPENINGS, opening, "the opening of the rooms");
        return List.of(rooms);
    }

    private CompletableFuture<Void> admit(List<ResumableClient> clients) {
        for (ResumableClient client : clients) {
            client.onStanza(messages.recipient(senders.size()));
            senders.add(
                    messages.addSender(number -> client.send(OneToOneChatTraffic.message(jid, "groupchat", number))));
        }
        CompletableFuture<Void> joined = create(clients.get(0), jid);
        for (ResumableClient client : clients.subList(1, clients.size())) {
            joined = joined.thenCompose(previous -> join(client, jid));
        }
        return joined;
    }

    /** Returns the senders of equally large rooms, so that consecutive ones differ in their rooms and their positions. */
    public static List<ClosedLoopTrafficSource> interleave(List<ChatRoom> rooms) {
        List<ClosedLoopTrafficSource> all = new ArrayList<>();
        int size = rooms.get(0).senders.size();
        for (int round = 0; round < size; round++) {
            for (int i = 0; i < rooms.size(); i++) {
                all.add(rooms.get(i).senders.get((i + round) % size));
            }
        }
        return all;
    }

    public static String jidOf(String name) {
        return name + "@" + XmppBenchmarkServer.ROOMS;
    }

    /** Joins a new room and unlocks it. */
    public static CompletableFuture<Void> create(ResumableClient owner, String room) {
        return join(owner, room).thenCompose(joined -> owner.request(unlock(room), "<iq"));
    }

    /** Joins a room. The subject is the last stanza that a new occupant receives. */
    public static CompletableFuture<Void> join(ResumableClient client, String room) {
        return client.request(joinPresence(room + "/" + client.resource()), "<subject");
    }

    public static String joinPresence(String occupant) {
        return "<presence xmlns='jabber:client' to='" + occupant
                + "'><x xmlns='http://jabber.org/protocol/muc'><history maxstanzas='0'/></x></presence>";
    }

    public static void leave(ResumableClient client, String room) {
        client.send("<presence xmlns='jabber:client' type='unavailable' to='" + room + "/" + client.resource() + "'/>");
    }

    /** Returns the request that accepts the default configuration of a new room (XEP-0045, section 10.1.2). */
    public static String unlock(String room) {
        return "<iq xmlns='jabber:client' type='set' id='unlock' to='" + room
                + "'><query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'/></query></iq>";
    }
}
