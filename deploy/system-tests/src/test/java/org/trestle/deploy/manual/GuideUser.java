package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.manual.GuideMachines.DOMAIN;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;

/** Alice, whom the guide invites. Her device opens links by their names, and verifies their certificates. */
final class GuideUser {
    private static final String PASSWORD = "her-own-long-password";
    private static final String PROFILE = "<FN>Alice Liddell</FN>";
    private static final String FILE = "the minutes of the meeting";

    private final GuideMachines machines;
    private final CompanyServices company;
    private String fileLink = "";

    GuideUser(GuideMachines machines, CompanyServices company) {
        this.machines = machines;
        this.company = company;
    }

    /** Opens the link, and sends what the page's form sends. */
    void acceptInvitation(URI link) throws IOException, InterruptedException {
        String page = company.curl(link.toString());
        assertTrue(page.contains("<html"), page);
        company.curl(
                link.resolve("/api/invite/accept").toString(),
                "--data",
                "token=" + link.getFragment() + "&password=" + PASSWORD);
    }

    /** Stores a profile, and uploads a file. */
    void storeData(String node) throws IOException, InterruptedException {
        try (RawClient client = logIn(node)) {
            ask(client, "set", "alice@" + DOMAIN, "<vCard xmlns='vcard-temp'>" + PROFILE + "</vCard>");
            String slot = ask(
                    client,
                    "get",
                    "upload." + DOMAIN,
                    "<request xmlns='urn:xmpp:http:upload:0' filename='minutes.txt' size='" + FILE.length() + "'/>");
            String authorization = "Authorization: " + slot.replaceAll("(?s).*<header[^>]*>([^<]*).*", "$1");
            company.curl("-X", "PUT", "-H", authorization, "--data-binary", FILE, RawClient.attribute(slot, "url"));
            fileLink = RawClient.attribute(slot.substring(slot.indexOf("<get ")), "url");
        }
    }

    /** Verifies that this node accepts her password, has her profile, and serves her file with a trusted certificate. */
    void verifyData(String node) throws IOException, InterruptedException {
        try (RawClient client = logIn(node)) {
            String profile = ask(client, "get", "alice@" + DOMAIN, "<vCard xmlns='vcard-temp'/>");
            assertTrue(profile.contains(PROFILE), profile);
        }
        assertEquals(FILE, company.curl(fileLink));
        assertEquals(FILE, company.curl(fileLink.replace(URI.create(fileLink).getHost(), node + "." + DOMAIN)));
    }

    /** Waits until a request through this node gets an answer from the call bridge. */
    void awaitBridge(String node) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the bridge answers through " + node + ": " + askBridge(node) + "\n"
                        + machines.run("media1", "journalctl --unit trestle-connector --unit bridge --lines 40"),
                () -> askBridge(node).contains(">media1<"));
    }

    private String askBridge(String node) {
        try (RawClient client = logIn(node)) {
            return ask(client, "get", "cb1." + DOMAIN, "<host xmlns='urn:example:host'/>");
        } catch (IOException failure) {
            return failure.toString();
        }
    }

    private RawClient logIn(String node) throws IOException {
        RawClient client = new RawClient(
                new DirectTls("xmpp-client").createSocket(),
                "0.0.0.0",
                new InetSocketAddress(machines.address(node), 5222));
        try {
            client.login(DOMAIN, "alice", PASSWORD);
            return client;
        } catch (IOException refused) {
            client.close();
            throw refused;
        }
    }

    private static String ask(RawClient client, String type, String to, String content) throws IOException {
        client.write("<iq type='" + type + "' id='request' to='" + to + "'>" + content + "</iq>");
        String response = client.await("(?s)<iq [^>]*id=.request.(?:[^>]*/>|.*?</iq>)");
        if (!RawClient.attribute(response, "type").equals("result")) {
            throw new IOException(to + " has refused " + content + ": " + response);
        }
        return response;
    }
}
