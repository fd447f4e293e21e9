package org.trestle.deploy.edge;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.manual.TutorialPage;
import org.trestle.deploy.support.Await;

/**
 * Sets up a site by following the edge tutorial, and compares the output with the page. Addresses, the domain, file names and tokens
 * are substituted. The effects of apt and systemctl are simulated, because {@code PackageIT} tests them.
 */
final class EdgeTutorial {
    private static final Path PAGE = Path.of("..", "docs", "tutorials", "edge.md");
    private static final Pattern HOST = Pattern.compile("node\\d|dmz\\d");
    private static final Pattern LINK = Pattern.compile("https://\\S+/join/\\S+");
    private static final String EDGE_INIT = "trestle edge init ";

    /** The cluster, its DNS records and the call bridge, which the page lists as prerequisites. */
    private static final String PREREQUISITES = """
            ```sh
            # On node1, node2 and node3
            apt install ./trestle_*_all.deb
            ```
            ```sh
            # On node1
            xmpp domain example.com
            xmpp cluster invite
            ```
            ```text
            SUCCESS: the domain is example.com
            Type on the new node : xmpp cluster join 10.0.0.11:5290 ...
            ```
            ```sh
            # On node2
            xmpp cluster join 10.0.0.11:5290 TOKEN
            ```
            ```sh
            # On node1
            xmpp cluster invite
            ```
            ```sh
            # On node3
            xmpp cluster join 10.0.0.11:5290 TOKEN
            xmpp cluster status
            ```
            ```text
            SUCCESS: this node is a voting member; the cluster has 3 voting nodes
            Quorum: 3 of 3 up...
            ```
            ```sh
            # On node1
            trestle dns expected
            ```
            ```text
            _xmpp-client._tcp.example.com. 300 IN SRV 0 1 5222 node1.example.com.
            _xmpp-component._tcp.example.com. 300 IN SRV 0 1 5223 node1.example.com.
            node1.example.com. 300 IN A 10.0.0.11
            ```
            ```sh
            # On node1
            trestle bridge init
            systemctl enable trestle-bridge
            systemctl restart trestle-bridge
            trestle bridge status
            ```
            ```text
            SUCCESS: the configuration of the call bridge bridge-... is in ...
            Call bridge  : bridge-...
            ```
            """;

    private final DmzSite site;
    private String token = "";
    private String link = "";

    private EdgeTutorial(DmzSite site) {
        this.site = site;
    }

    /** Runs all steps, and returns the join link of the space that they create. */
    static String follow(DmzSite site) throws IOException {
        createCertificate(site.directory);
        String markdown = site.network
                .substitute(PREREQUISITES + Files.readString(PAGE))
                .replace("example.com", DmzSite.DOMAIN)
                .replace("./join.", site.directory.resolve("join.").toString())
                .replace("./ca.crt", site.directory.resolve("root.crt").toString());
        EdgeTutorial tutorial = new EdgeTutorial(site);
        for (TutorialPage.Step step : TutorialPage.steps(markdown)) {
            tutorial.follow(step);
        }
        return tutorial.link;
    }

    private void follow(TutorialPage.Step step) throws IOException {
        List<String> lines = step.commands().lines().toList();
        List<String> hosts =
                HOST.matcher(lines.get(0)).results().map(MatchResult::group).toList();
        assertTrue(lines.get(0).startsWith("# On ") && !hosts.isEmpty(), "a step names its hosts first: " + lines);
        StringBuilder output = new StringBuilder();
        for (String host : hosts) {
            for (String command : lines.subList(1, lines.size())) {
                if (command.endsWith(" status")) {
                    // A reader repeats a status command until the previous step has taken effect.
                    Await.untilTrue(
                            Await.TIMEOUT,
                            () -> step + "\n" + site.tryConsole(host, command).text(),
                            () -> step.matches(
                                    output + site.tryConsole(host, command).text()));
                }
                output.append(run(host, command.replace("TOKEN", token)));
            }
        }
        System.out.print(step.commands() + output);
        assertTrue(step.matches(output.toString()), () -> step + "\nOutput:\n" + output);
        token = DmzSite.findToken(output.toString()).orElse(token);
        Matcher printed = LINK.matcher(output);
        link = printed.find() ? printed.group() : link;
    }

    private String run(String host, String command) throws IOException {
        if (command.equals("apt install ./trestle_*_all.deb")) {
            if (DmzNetwork.NODES.contains(host)) {
                site.installNode(host);
            }
            return "";
        }
        if (command.equals("systemctl enable trestle-bridge")) {
            return "";
        }
        if (command.equals("systemctl restart trestle-bridge")) {
            site.installBridge(host);
            return "";
        }
        if (command.startsWith(EDGE_INIT)) {
            return site.initEdge(
                    host, List.of(command.substring(EDGE_INIT.length()).split(" ")));
        }
        site.service(host).awaitReady();
        if (command.startsWith("xmpp user add ")) {
            return site.console(host, command + " --password-file -"); // A reader types the password.
        }
        // Only the real console client can send the files that a command names.
        return command.contains(site.directory.toString())
                ? site.consoleClient(host, command)
                : site.console(host, command);
    }

    /** Creates the files that the tutorial lists as a prerequisite, with a private root. */
    private static void createCertificate(Path directory) {
        DmzNetwork.execute(
                "sh",
                "-ec",
                """
                cd "$0"
                new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90'
                $new -subj '/CN=Test CA' -keyout root.key -out root.crt
                $new -subj "/CN=$1" -keyout join.key -CA root.crt -CAkey root.key -out join.crt \\
                  -addext "subjectAltName=DNS:$1,DNS:$2,DNS:$3" -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth
                """,
                directory.toString(),
                DmzSite.PUBLIC_NAME,
                DmzSite.ownName("dmz1"),
                DmzSite.ownName("dmz2"));
    }
}
