package org.trestle.runtime.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A configuration file means the same however an editor saved it, and a mistake is reported on its own line. */
final class ConfigFileTest {
    private static final String SAMPLE = """
            # Für Müller
            trestle {
              data = "état"
              listen { client = 6222, component = 6223 } // ports
              turn.users = [
                "anna:a#b\\\\c",
                "bob:d"
              ]
              node.name = ${?NOT_SET_ANYWHERE}
            }
            """;

    @TempDir
    Path directory;

    private Options read(String text) throws Exception {
        return ConfigFile.read(Files.writeString(directory.resolve("node.conf"), text));
    }

    private String refusal(String text) {
        return String.valueOf(
                assertThrows(ConfigurationException.class, () -> read(text)).getMessage());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void encodingsAndLineEndsMakeNoDifference() throws Exception {
        Path included = Files.createDirectory(directory.resolve("more")).resolve("site.conf");
        for (String encoding : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
            for (String end : List.of("\n", "\r\n", "\r", "\r\r\n")) {
                for (String mark : encoding.equals("UTF-8") ? List.of("", "\uFEFF") : List.of("\uFEFF")) {
                    String text = mark + SAMPLE.replace("état", "state").replace("\n", end);
                    Files.write(included, text.getBytes(Charset.forName(encoding)));
                    for (Options options : List.of(ConfigFile.read(included), read("include \"more/site.conf\""))) {
                        assertEquals(6222, options.listenPort("trestle.listen.client"));
                        assertEquals(included.resolveSibling("state"), options.path("trestle.data"));
                        String message = String.valueOf(
                                options.invalid("trestle.listen.client", "").getMessage());
                        assertTrue(message.startsWith(included + ", line 4: "), message);
                    }
                }
            }
        }
    }

    @Test
    void utf16NeedsItsMark() {
        assertTrue(refusal("trestle.data = a".replaceAll(".", "$0\0")).contains("UTF-16 without a byte order mark"));
    }

    @Test
    void includesFollowTheRulesOfHocon() throws Exception {
        Files.writeString(directory.resolve("a.conf"), "client = 6222\ncomponent = ${trestle.listen.client}");
        Files.writeString(directory.resolve("b.conf"), "\ntrestle.data =\n");
        assertEquals(6222, read("trestle.listen { include \"a\" }").listenPort("trestle.listen.component"));
        assertEquals(5222, read("include \"absent.conf\"").listenPort("trestle.listen.client"));
        assertTrue(refusal("include required(\"absent.conf\")").contains("absent.conf does not exist"));
        assertTrue(refusal("include \"b.conf\"").contains("b.conf, line 3: this line or an earlier one"));
        assertTrue(refusal("include \"node.conf\"").contains("include each other"));
    }

    @Test
    void readsFlagsAndUnitsInAnyCase() throws Exception {
        String name = "trestle.data"; // The type of an option is checked only when it is read.
        for (String text : List.of("TRUE", "Yes", "ON", "1", "\"true\"")) {
            assertTrue(read(name + " = " + text).flag(name), text);
        }
        for (String text : List.of("False", "NO", "off", "0")) {
            assertFalse(read(name + " = " + text).flag(name), text);
        }
        for (String text : List.of("5 min", "300 S", "5\u00a0Minutes", "300sec")) {
            assertEquals(
                    Duration.ofMinutes(5), read(name + " = " + text).duration(name, Duration.ZERO, Duration.ofDays(1)));
        }
        for (String text : List.of("1000 kib", "1000K", "1000 KB", "0.9765625 mb", "1024000", "1024000 Bytes")) {
            assertEquals(1_024_000, read(name + " = " + text).size(name, Long.MAX_VALUE), text);
        }
        assertNull(read(name + " = NULL").pathOrNull(name));
        assertThrows(ConfigurationException.class, () -> read(name + " = maybe").flag(name));
        assertThrows(
                ConfigurationException.class, () -> read(name + " = 10.000").listenPort(name));
    }

    /** Each text starts on line 3 of a file that continues after it; ~ is a line break. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '§', textBlock = """
            data /var/SECRET                   | 6: this line or an earlier one cannot be read
            data =                             | 6: this line or an earlier one cannot be read
            data = "SECRET                     | 3: this line or an earlier one cannot be read
            data = "SECRET”                    | 3: this line or an earlier one cannot be read
            data = “https://SECRET”            | 3: this line or an earlier one cannot be read
            data = 'SECRET'                    | 3: trestle.data is enclosed in single quotation marks
            data = https://SECRET              | 3: this line or an earlier one cannot be read
            data = "C:\\SECRET"                | 3: this line or an earlier one cannot be read
            data = a#SECRET                    | 3: # or // starts a comment and would cut the value off
            data = "a"b#SECRET                 | 3: # or // starts a comment and would cut the value off
            data = /var//SECRET                | 3: # or // starts a comment and would cut the value off
            turn.keys = [~a 1#SECRET~]         | 4: # or // starts a comment and would cut the value off
            data = /var/SECRET;                | 3: the line ends with a semicolon
            data = ${SECRET}                   | 3: the name in ${…} is neither
            data = SECRET domain = b           | 3: this line or an earlier one cannot be read
            data = [SECRET] b                  | 3: this line or an earlier one cannot be read
            listen {~    client = 1            | 9: this line or an earlier one cannot be read
            turn.users = ["SECRET"             | 6: this line or an earlier one cannot be read
            turn.users = [~"a",,~"b"]          | 4: this line or an earlier one cannot be read
            listen..client = 1                 | 3: this line or an earlier one cannot be read
            [listen]                           | 3: this line or an earlier one cannot be read
            data = \"""a~b~c\"""~lisen = 1     | 6: there is no option trestle.lisen
            }~}                                | 4: this line or an earlier one cannot be read
            """)
    @Tag("slow")
    @Tag("selection")
    void namesTheMistakeAndItsLine(String text, String expected) {
        for (String end : List.of("\n", "\r\n", "\r")) {
            String message =
                    refusal(("# A node~trestle {~  " + text + "~~  # Logging~  log.level = info~}~").replace("~", end));
            assertTrue(message.contains("node.conf, line " + expected), message);
            assertFalse(message.contains("SECRET"), message);
        }
    }

    @Test
    void commentsAndSemicolonsThatCutNothingAreAccepted() throws Exception {
        for (String value : List.of("\"a#b//c;\"#d;", "\"\"\"a#b//c;\"\"\"//d", "\"a#b\"\"//c;\" #\"")) {
            assertEquals("a#b//c;", read("trestle.node.name = " + value).text("trestle.node.name"));
        }
        assertEquals(6222, read("# a#b;\ntrestle.listen.client = 6222#port").listenPort("trestle.listen.client"));
        assertTrue(refusal("a {".repeat(50_000)).contains("too deeply"));
    }
}
