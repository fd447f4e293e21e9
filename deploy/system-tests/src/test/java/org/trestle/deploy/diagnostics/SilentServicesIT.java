package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.cluster.sim.SilentHost;
import org.trestle.deploy.storage.StoreIT;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** Points each outside service at a host that drops all packets. The commands say so, and the users notice nothing. */
@Timeout(400)
@Tag("system")
final class SilentServicesIT {

    private static final Pattern NO_ANSWER = Pattern.compile("(?i)timed? ?out|no answer|not (respond|answer)");

    @Test
    void eachCommandNamesTheSilenceWhileChatContinues() throws Exception {
        ExecutorService operators = Executors.newCachedThreadPool();
        try (SilentHost silent = new SilentHost();
                ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            node.configure("""
    trestle.acme { enabled = true, terms-agreed = true, directory = "https://%s/directory", challenge = tls-alpn-01 }
    trestle.alarms.webhook.url = "https://%s/alarms"
    trestle.alarms.mail { server = "127.0.0.1", port = %d, from = "a@example.com", to = ["b@example.com"] }
    """.formatted(silent.address(), silent.address(), silent.port()));
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            for (String user : List.of("alice", "bob")) {
                node.commandWithInput(
                        "secret", "xmpp", "user", "add", user + "@" + ProcessCluster.DOMAIN, "--password-file", "-");
            }

            node.command("syslog", "server", "add", "127.0.0.1", Integer.toString(silent.port()));
            node.tryCommand("syslog", "enable");

            Map<String, Future<String>> answers = new TreeMap<>();
            for (String command : List.of(
                    "xmpp alarms test",
                    "pki acme renew",
                    "xmpp store postgres enable postgresql://%s/trestle trestle --password-file -",
                    "xmpp upload s3 enable https://%s/files key --secret-file -",
                    "backup schedule set https://%s/backups key --secret-file - --password-file -",
                    "xmpp ldap set " + ProcessCluster.DOMAIN + " --url ldaps://%s --base dc=example",
                    "xmpp oidc set --issuer https://%s --client-id trestle --secret-file -")) {
                String[] words = command.formatted(silent.address()).split(" ");
                answers.put(
                        command,
                        operators.submit(() ->
                                String.valueOf(AdminSocket.execute(node.directory(), "a long enough secret", words))));
            }
            StoreIT.chat(node, 3);

            List<String> unclear = new ArrayList<>();
            for (Map.Entry<String, Future<String>> answer : answers.entrySet()) {
                String text = answer.getValue().get();
                if (!text.contains("exit=1")
                        || !NO_ANSWER.matcher(text).find()
                        || text.contains("internal error")
                        || text.contains("Exception")) {
                    unclear.add(answer.getKey() + ": " + text);
                }
            }
            assertEquals(List.of(), unclear);
            Advice.await(node, "syslogServerUnavailable");
            assertEquals(4, StoreIT.content(node).size());
        } finally {
            operators.shutdownNow();
        }
    }
}
