package org.trestle.runtime.config;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigMergerTest {
    private static final String SECRETS = "trestle.connector.secrets";
    private static final String NODES = "trestle.connector.nodes";
    private static final String PORT = "trestle.connector.monitoring.port";
    private static final String FIRST = """
            # Written by a command.
            trestle.connector {
              secrets = ["cb1=first"]
              nodes = ["10.0.0.1:5223"]
              srv-domain = "example.com"
            }
            """;
    private static final String SECOND = """
            # Written by a command.
            trestle.connector {
              secrets = ["cb1=second", "cb2=other"]
              nodes = ["10.0.0.2:5223"]
              cluster-ca = "AB"
            }
            """;

    @TempDir
    Path directory;

    private static String first() throws Exception {
        return ConfigMerger.empty().merge(FIRST, Set.of(SECRETS)).text();
    }

    private static ConfigMerger.Result merge(String existing, String generated) throws Exception {
        return ConfigMerger.of("connector.conf", existing.getBytes(UTF_8)).merge(generated, Set.of(SECRETS));
    }

    private Options read(String text) throws Exception {
        return ConfigFile.read(Files.writeString(directory.resolve("connector.conf"), text));
    }

    @Test
    void anUneditedFileGetsExactlyTheNewOptions() throws Exception {
        ConfigMerger.Result result = merge(first(), SECOND);

        assertEquals(List.of(), read(result.text()).changedIn(read(SECOND)));
        assertEquals(new ConfigMerger.Result(result.text(), List.of(), List.of(), List.of()), result);
        assertFalse(result.text().contains("first"), result.text());
        assertEquals(result.text(), merge(result.text(), SECOND).text());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "trestle.connector.monitoring.port = 5380 # for Nagios\n",
                "trestle.connector { monitoring.port = 5380 } # for Nagios",
                "# for Nagios\r\ntrestle {\r\n  connector {\r\n    monitoring { port: 5380 }\r\n  }\r\n}\r\n",
                "trestle.connector.monitoring.port = 5380\ntrestle.connector.monitoring.port = ${?NO_SUCH_PORT} # for Nagios\n",
                "include required(\"own.conf\") # for Nagios\n"
            })
    void addedOptionsAndCommentsStay(String added) throws Exception {
        Files.writeString(directory.resolve("own.conf"), PORT + " = 5380");
        for (String existing : List.of(first() + added, FIRST + added, added + "\n" + first())) {
            String text = merge(merge(existing, SECOND).text(), SECOND).text();

            assertTrue(text.contains("# for Nagios"), text);
            assertEquals(5380, read(text).listenPort(PORT));
            assertEquals(List.of("cb1=second", "cb2=other"), read(text).canonical(SECRETS));
            assertEquals(List.of("10.0.0.2:5223"), read(text).canonical(NODES));
        }
    }

    @Test
    void anEditedValueStaysUntilItsLineIsDeleted() throws Exception {
        for (String edited : List.of(
                first().replace("10.0.0.1:5223", "lb:5223"), first() + "trestle.connector.nodes = [\"lb:5223\"]\n")) {
            ConfigMerger.Result result = merge(merge(edited, SECOND).text(), SECOND);

            assertEquals(List.of(NODES), result.overriding());
            assertEquals(List.of("lb:5223"), read(result.text()).canonical(NODES));
            String deleted = result.text().replaceAll("(?m)^.*nodes = .*\n", "");
            assertEquals(
                    List.of("10.0.0.2:5223"),
                    read(merge(deleted, SECOND).text()).canonical(NODES));
        }
    }

    @Test
    void nullIsAnEdit() throws Exception {
        String text = merge(first().replace("\"example.com\"", "null"), FIRST).text();

        assertEquals(List.of(), read(text).canonical("trestle.connector.srv-domain"));
    }

    @Test
    void anEditOfARequestedOptionBecomesAComment() throws Exception {
        ConfigMerger.Result result = merge(first() + SECRETS + " += \"own=typed\"\n", SECOND);

        assertEquals(List.of(SECRETS), result.replaced());
        assertTrue(result.text().matches("(?s).*\n# Replaced: [^\n]*own=typed.*"), result.text());
        assertEquals(List.of("cb1=second", "cb2=other"), read(result.text()).canonical(SECRETS));
    }

    @Test
    void aFileOfAnEarlierReleaseKeepsItsReplacedValuesExceptForSecrets() throws Exception {
        ConfigMerger.Result result = merge(FIRST, SECOND);

        assertEquals(List.of(NODES), result.replaced());
        assertTrue(result.text().contains("# Replaced: " + NODES + " = [\"10.0.0.1:5223\"]"), result.text());
        assertFalse(result.text().contains("first"), result.text());
    }

    @Test
    void aChosenSiteOutlastsARunWithoutIt() throws Exception {
        String west = ConfigMerger.empty()
                .merge("trestle.site = west\n" + FIRST, Set.of("trestle.site"))
                .text();

        assertEquals(
                "west",
                read(merge(west, "trestle.site = east\n" + FIRST).text()).site());
        assertEquals("west", read(merge(west, FIRST).text()).site());
    }

    @Test
    void anotherEncodingIsRead() throws Exception {
        String text = ConfigMerger.of("connector.conf", (first() + PORT + " = 5380").getBytes(UTF_16))
                .merge(SECOND, Set.of(SECRETS))
                .text();

        assertEquals(5380, read(text).listenPort(PORT));
    }

    @Test
    void aSyntaxErrorIsRefusedWithoutQuotingASecret() {
        String message = String.valueOf(assertThrows(
                        ConfigurationException.class, () -> merge(FIRST.replace("first\"", "first"), SECOND))
                .getMessage());

        assertTrue(message.startsWith("connector.conf, line 3") && !message.contains("first"), message);
    }
}
