package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An export reads the data of later accounts while it writes earlier ones. */
final class ExportPrefetchTest {
    private static final int ACCOUNTS = 50;
    private static final int WITH_LARGE_PROFILE = 21;
    private static final int WITH_LARGE_ARCHIVE = 33;

    @Test
    void eachAccountGetsItsOwnData() throws Exception {
        try (MigrationConsole console = new MigrationConsole()) {
            console.put(
                    "in.xml",
                    IntStream.range(0, ACCOUNTS)
                            .mapToObj(ExportPrefetchTest::user)
                            .collect(Collectors.joining(
                                    "",
                                    "<server-data xmlns='urn:xmpp:pie:0'><host jid='" + TestCluster.DOMAIN + "'>",
                                    "</host></server-data>")));
            console.run("import in.xml");

            console.run("export out.xml");

            String exported = new String(console.files.get("out.xml"), StandardCharsets.UTF_8);
            for (int user = 0; user < ACCOUNTS; user++) {
                int start = exported.indexOf("<user name='u" + user + "'>");
                String own = exported.substring(start, exported.indexOf("</user>", start));
                assertEquals(note(user), texts("note", own));
                assertEquals(bodies(user), texts("body", own));
                assertTrue(own.contains("friend" + user + "@example.org"), own);
            }
        }
    }

    private static List<String> note(int user) {
        return user % 3 == 0 ? List.of(("note of " + user).repeat(user == WITH_LARGE_PROFILE ? 8_000 : 1)) : List.of();
    }

    private static List<String> bodies(int user) {
        return IntStream.range(0, user == WITH_LARGE_ARCHIVE ? 1_100 : user % 4)
                .mapToObj(number -> user + " &amp; " + number)
                .toList();
    }

    private static String user(int user) {
        StringBuilder xml = new StringBuilder("<user name='u" + user + "'><query xmlns='jabber:iq:roster'>"
                + "<item jid='friend" + user + "@example.org'/></query>");
        note(user)
                .forEach(text ->
                        xml.append("<query xmlns='jabber:iq:private'><note xmlns='test'>" + text + "</note></query>"));
        xml.append("<archive xmlns='urn:xmpp:pie:0#mam'>");
        for (String body : bodies(user)) {
            xml.append("<result xmlns='urn:xmpp:mam:2' id='" + body + "'><forwarded xmlns='urn:xmpp:forward:0'>"
                    + "<delay xmlns='urn:xmpp:delay' stamp='2020-01-01T00:00:00Z'/>"
                    + "<message xmlns='jabber:client' from='far@example.org'><body>" + body + "</body></message>"
                    + "</forwarded></result>");
        }
        return xml + "</archive></user>";
    }

    private static List<String> texts(String name, String xml) {
        return Pattern.compile("<" + name + "\\b[^>]*>([^<]*)")
                .matcher(xml)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
