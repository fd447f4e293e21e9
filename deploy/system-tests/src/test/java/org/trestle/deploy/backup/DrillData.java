package org.trestle.deploy.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.client.AccountReader;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestComponent;

/** Creates the accounts, bridges, rooms and archives of a drill, and verifies through a node that they are all there. */
final class DrillData {
    private static final String DOMAIN = "example.com";
    private static final int MESSAGES = 5;

    private final DrillMachines machines;
    private final Map<String, String> passwords = new LinkedHashMap<>();
    private final Map<String, String> secrets = new LinkedHashMap<>();
    private final List<String> rooms = new ArrayList<>();
    private List<String> expected = List.of();

    DrillData(DrillMachines machines) {
        this.machines = machines;
    }

    /** Adds an account, a bridge, a room that bans the account, and messages. It also replaces the password of the owner. */
    void add(int node, String name) throws Exception {
        String verb = passwords.isEmpty() ? "add" : "passwd";
        passwords.put("owner", "the password since " + name);
        passwords.put(name, "the password of " + name);
        String room = name + "@conference." + DOMAIN;
        rooms.add(room);
        String output = machines.run(
                node, """
                set -e
                echo '%s' | xmpp user %s owner --password-file -
                echo '%s' | xmpp user add %s --password-file -
                xmpp room create %s --owner owner@%s --archive on
                xmpp room affiliate %5$s %4$s@%6$s outcast
                xmpp callbridge add cb-%4$s
                """.formatted(passwords.get("owner"), verb, passwords.get(name), name, room, DOMAIN));
        secrets.put("cb-" + name, output.replaceFirst("(?s).*Secret\\s*: (\\S+).*", "$1"));
        try (RawClient owner = login(node, "owner", passwords.get("owner"))) {
            owner.write(join(room));
            owner.await("code=.110.");
            for (int i = 0; i < MESSAGES; i++) {
                owner.write(
                        "<message type='chat' to='" + name + "@" + DOMAIN + "'><body>chat " + i + "</body></message>"
                                + "<message type='groupchat' to='" + room + "'><body>room " + i + "</body></message>");
                owner.await("<body>room " + i);
            }
            owner.write("<presence type='unavailable' to='" + room + "/me'/></stream:stream>");
            owner.await("</stream:stream>");
        }
        // Each message is in the archives of both accounts, or in that of its room.
        int archived = 3 * MESSAGES * rooms.size();
        Await.untilTrue(Await.TIMEOUT, () -> archived + " messages are archived", () -> {
            try {
                return archives(node).size() == archived;
            } catch (IOException failure) {
                throw new AssertionError(failure);
            }
        });
        expected = inventory(node);
    }

    private static String join(String room) {
        return "<presence to='" + room + "/me'><x xmlns='http://jabber.org/protocol/muc'/></presence>";
    }

    private RawClient login(int node, String user, String password) throws IOException {
        RawClient client = new RawClient(
                new DirectTls("xmpp-client").createSocket(),
                "0.0.0.0",
                new InetSocketAddress(machines.address(node), 5222));
        try {
            client.login(DOMAIN, user, password);
            return client;
        } catch (IOException refused) {
            client.close();
            throw refused;
        }
    }

    /** Returns the ID, time and text of every archived message. Reading them also proves every password. */
    private List<String> archives(int node) throws IOException {
        List<String> messages = new ArrayList<>();
        for (Map.Entry<String, String> account : passwords.entrySet()) {
            try (RawClient client = login(node, account.getKey(), account.getValue())) {
                messages.addAll(AccountReader.archive(client, ""));
                for (String room : account.getKey().equals("owner") ? rooms : List.<String>of()) {
                    messages.addAll(AccountReader.archive(client, room));
                }
                client.write("</stream:stream>");
            }
        }
        return messages;
    }

    private List<String> inventory(int node) throws Exception {
        List<String> lines = new ArrayList<>(archives(node));
        machines.run(node, "xmpp user list && xmpp callbridge list --show-secrets && xmpp room list --sort address")
                .lines()
                .filter(line -> line.contains("@") || line.matches("(Callbridge|Secret).*"))
                .map(line -> line.contains("@") ? line.strip().split("[\\s:]", 2)[0] : line.replace(" ", ""))
                .forEach(lines::add);
        return lines;
    }

    /** Verifies the data, that the bridges connect without TLS as the options allow, and that bans and old passwords still hold. */
    void verify(int node) throws Exception {
        assertEquals(expected, inventory(node), "the data on node" + node);
        for (Map.Entry<String, String> bridge : secrets.entrySet()) {
            TestComponent.connect(
                            new InetSocketAddress(machines.address(node), 5223),
                            bridge.getKey() + "." + DOMAIN,
                            bridge.getValue())
                    .close();
        }
        for (String room : rooms) {
            String name = room.substring(0, room.indexOf('@'));
            try (RawClient banned = login(node, name, passwords.get(name))) {
                banned.write(join(room));
                String answer = banned.await("(?s)<presence.*?</presence>");
                assertTrue(answer.contains("<forbidden"), answer);
                banned.write("</stream:stream>");
            }
            String old = "the password since " + name;
            if (!old.equals(passwords.get("owner"))) {
                String refusal = String.valueOf(assertThrows(IOException.class, () -> login(node, "owner", old))
                        .getMessage());
                assertTrue(refusal.contains("not-authorized"), refusal);
            }
        }
    }
}
