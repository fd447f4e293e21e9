package org.trestle.deploy.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.testing.PostgresServer;

/** Connects a node of the distribution to a real PostgreSQL, and stops the database while a user chats. */
@Tag("system")
final class PostgresIT {
    private static final String PASSWORD = "green tea 42";

    private static void chat(RawClient client, String text) throws IOException {
        client.write("<message type='chat' to='bob@" + ProcessCluster.DOMAIN + "'><body>" + text + "</body></message>");
        client.write("<iq type='set' id='q'><query xmlns='urn:xmpp:mam:2'/></iq>");
        client.await("<body>" + text + "</body>");
    }

    private static void awaitOutput(NodeProcess node, String regex, String... command) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the output matches " + regex + ": " + node.tail(),
                () -> Pattern.compile(regex).matcher(node.command(command)).find());
    }

    @Test
    void shipsExistingAndNewMessagesAcrossAnOutage() throws Exception {
        try (PostgresServer database = new PostgresServer();
                ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            for (String user : List.of("ann@", "bob@")) {
                node.commandWithInput(
                        PASSWORD + "\n", "xmpp", "user", "add", user + ProcessCluster.DOMAIN, "--password-file", "-");
            }
            Await.untilTrue(Await.TIMEOUT, () -> "the node listens: " + node.tail(), node::listens);
            try (RawClient ann = RawClient.tls(node, "127.0.0.1")) {
                ann.login(ProcessCluster.DOMAIN, "ann", PASSWORD);
                chat(ann, "before");
                node.commandWithInput(
                        PostgresServer.PASSWORD + "\n",
                        "xmpp",
                        "store",
                        "postgres",
                        "enable",
                        database.newSchema(),
                        PostgresServer.USER,
                        "--password-file",
                        "-");
                awaitOutput(node, "Records +: 2\n", "xmpp", "store", "postgres", "status");

                database.stop();
                chat(ann, "during");
                awaitOutput(node, "PostgreSQL is unavailable", "xmpp", "alarms");
                database.start();
                awaitOutput(node, "Records +: 4\n", "xmpp", "store", "postgres", "status");
            }
            node.command("xmpp", "user", "del", "bob@" + ProcessCluster.DOMAIN);
            awaitOutput(node, "Records +: 2\n", "xmpp", "store", "postgres", "status");
            assertEquals(List.of(), node.logged(Pattern.quote(PostgresServer.PASSWORD) + "|internal error"));
        }
    }
}
