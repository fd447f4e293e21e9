package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.console.Usage.Parameter;
import org.trestle.runtime.console.Usage.Type;

/** Tests the parts of a command's description that interfaces other than the console use. */
final class ConsoleCommandTest {
    @Test
    void aUsageHasTypes() {
        Usage usage = Usage.of("<host>|off [<key-file>] [<root>] [--valid MINUTES] [--force] [--secret-file FILE]");
        assertEquals(
                List.of(
                        new Parameter("host", Type.TEXT, true, false, List.of()),
                        new Parameter("key-file", Type.FILE, false, false, List.of()),
                        new Parameter("root", Type.FILE, false, false, List.of())),
                usage.arguments());
        assertEquals(
                List.of(
                        new Parameter("--valid", Type.NUMBER, false, false, List.of()),
                        new Parameter("--force", Type.FLAG, false, false, List.of()),
                        new Parameter("--secret-file", Type.FILE, false, false, List.of())),
                usage.options());
        assertEquals("<host>|off", usage.missing(0));
        assertNull(usage.missing(1));
        assertEquals(
                List.of(new Parameter("enable|disable", Type.TEXT, true, false, List.of("enable", "disable"))),
                Usage.of("<enable|disable>").arguments());
        assertEquals(Integer.MAX_VALUE, Usage.of("<role> <address>…").maxArguments());
    }

    @Test
    void aKeywordChoiceIsCaseInsensitive() {
        Usage usage = Usage.of("<a|aaaa|srv> <name>");
        assertEquals("srv", usage.normalize(0, "SRV"));
        assertEquals("mx", usage.normalize(0, "mx"));
        assertEquals("SRV", usage.normalize(1, "SRV"), "a free-text argument is unchanged");
    }

    @Test
    void secretsRequireChangePermission() {
        ConsoleCommand<Confirmation> list = ConsoleCommand.readOnly(
                "x list", "[--show-secrets]", "lists", Confirmation.FIELDS, request -> Confirmation.of("listed"));
        assertEquals(ConsoleCommand.Permission.LOOK, list.requiredPermission(Set.of()));
        assertEquals(ConsoleCommand.Permission.CHANGE, list.requiredPermission(Set.of("--show-secrets")));
        ConsoleCommand<Confirmation> make =
                ConsoleCommand.change("x make", "", "makes", request -> Confirmation.of("made"));
        assertEquals(ConsoleCommand.Permission.CHANGE, make.requiredPermission(Set.of()));
    }
}
