package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.WebApi;
import org.trestle.testing.Repository;

/** A guest who has been admitted to the only call of {@code call_bridge.py}. An instance lets only the guests join that it has admitted. */
record CallGuest(NodeProcess node, String user, String password, String call) {
    private static final Path PROGRAM = Repository.file("deploy/system-tests/src/test/python/call_bridge.py");

    /** Starts an instance of the bridge. The wrapper selects the connector's machine. */
    static SupervisedProcess startBridge(
            List<String> wrapper, ConnectorProcess connector, String domain, String secret) {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(
                List.of("/usr/bin/python3", PROGRAM.toString(), Integer.toString(connector.componentPort()), domain));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("SECRET", secret);
        return new SupervisedProcess(builder);
    }

    static CallGuest admit(NodeProcess node) {
        try {
            String answer = new WebApi(node, "", "")
                    .post("/api/join", "application/x-www-form-urlencoded", "call=1000&passcode=2468");
            return new CallGuest(
                    node, field(answer, "user").split("@")[0], field(answer, "password"), field(answer, "call"));
        } catch (IOException refused) {
            throw new UncheckedIOException(refused);
        }
    }

    private static String field(String json, String name) {
        return Pattern.compile('"' + name + "\":\"([^\"]*)")
                .matcher(json)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    /** Logs in from an address, joins the call, and checks that the guest finds the others there. */
    RawClient join(String source, List<CallGuest> others) throws IOException {
        RawClient client = RawClient.tls(node, source);
        client.login(ProcessCluster.DOMAIN, user, password);
        client.write("<presence to='" + call + "/" + user + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
        String presences = client.await("(?s)^.*?(code=.110.|</error>)");
        assertTrue(!presences.endsWith("</error>"), presences);
        others.forEach(other -> assertTrue(presences.contains(call + "/" + other.user), presences));
        return client;
    }
}
