package org.trestle.deploy.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.accounts.Glewlwyd;
import org.trestle.deploy.accounts.Slapd;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** A company's OpenID provider, and the LDAP directory of its subsidiary's domain. */
final class CompanyAccountSources {
    static final String SUBSIDIARY = "subsidiary.test";
    private static final Pattern PASSWORD = Pattern.compile("\"password\":\"([^\"]+)");

    private final NodeProcess node;
    private final Path files;
    private final String origin;
    private final Glewlwyd provider;
    private final Slapd directory;

    /** Starts both servers. The node's cluster must have a local administrator. */
    CompanyAccountSources(NodeProcess node, Path files, TestResources closing) throws Exception {
        this.node = node;
        this.files = files;
        origin = "https://" + node.address() + ":" + node.sharedPort();
        directory = closing.add(new Slapd(Files.createDirectory(files.resolve("directory"))));
        provider = closing.add(new Glewlwyd(Files.createDirectory(files.resolve("provider"))));
        provider.register(origin + "/sso/callback");
        xmpp(
                "oidc set --user-role staff --client-id " + Glewlwyd.CLIENT + " --issuer " + provider.issuer(),
                "--secret-file",
                Glewlwyd.SECRET,
                provider.certificate());
    }

    /** Fills the directory, and makes it the source of the subsidiary's accounts. */
    void addSubsidiary(List<String> users, String password) throws Exception {
        for (String user : users) {
            directory.modify(
                    "dn: uid=%1$s,%2$s\nobjectClass: inetOrgPerson\nuid: %1$s\ncn: %1$s\nsn: %1$s\nuserPassword: %3$s\n"
                            .formatted(user, Slapd.BASE, password));
        }
        node.command("xmpp", "multi_domain", "add", SUBSIDIARY);
        xmpp(
                "ldap set " + SUBSIDIARY + " --url " + directory.url() + " --base " + Slapd.BASE + " --bind-dn "
                        + Slapd.SERVICE_DN,
                "--password-file",
                Slapd.SERVICE_PASSWORD,
                directory.certificate());
    }

    /** Signs a new person in from the office, and returns the password of that person's first device. */
    String signOn(String user) throws Exception {
        provider.addUser(user, "staff");
        String start = provider.follow(user, origin + "/sso/start", "--interface", OfficeDevice.ADDRESS);
        String callback = provider.follow(user, start + "&g_continue");
        assertEquals(origin + "/devices", provider.follow(user, callback, "--interface", OfficeDevice.ADDRESS));
        String issued = provider.curl(
                user,
                origin + "/api/sso/passwords",
                "--interface",
                OfficeDevice.ADDRESS,
                "-H",
                "X-Trestle: 1",
                "--json",
                "{\"name\":\"Desk\"}");
        Matcher password = PASSWORD.matcher(issued);
        assertTrue(password.find(), issued);
        return password.group(1);
    }

    private void xmpp(String words, String secretOption, String secret, Path authority) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                NodeProcess.DISTRIBUTION.resolve("bin/xmpp").toString(),
                "--node",
                node.directory().toString()));
        command.addAll(List.of(words.split(" ")));
        command.addAll(List.of(
                secretOption,
                Files.writeString(files.resolve("secret"), secret).toString(),
                "--ca-file",
                authority.toString()));
        Shell.run(command.toArray(String[]::new));
    }
}
