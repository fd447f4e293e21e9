package org.trestle.node.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.node.console.Usage.Parameter;
import org.trestle.node.console.Usage.Type;

/** Tests the parts of a command's description that interfaces other than the console use. */
final class VerbTest {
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
        assertEquals(Integer.MAX_VALUE, Usage.of("<role> <address>…").most());
    }

    @Test
    void oneOfSeveralWordsMayBeTypedInAnyCase() {
        Usage usage = Usage.of("<a|aaaa|srv> <name>");
        assertEquals("srv", usage.meant(0, "SRV"));
        assertEquals("mx", usage.meant(0, "mx"));
        assertEquals("SRV", usage.meant(1, "SRV"), "a name is a name");
    }

    @Test
    void aUsageMayOnlyGrow() {
        Usage today = Usage.of("<name> [<file>] [--force] [--wait TIME]");
        assertTrue(today.takes("<name> [--wait TIME]"));
        assertFalse(today.takes("[<name>]"), "a name is wanted now");
        assertFalse(today.takes("<name> [<file>] [<root>]"), "there is no room for the root");
        assertFalse(today.takes("<name> [--now]"), "the option is gone");
        assertFalse(today.takes("<name> [--wait]"), "the option wants a value now");
    }

    @Test
    void secretsAreForThoseWhoMayChangeThem() {
        Verb<Done> list = Verb.look("x list", "[--show-secrets]", "lists", Done.TOLD, request -> Done.of("listed"));
        assertEquals(Verb.Right.LOOK, list.needs(Set.of()));
        assertEquals(Verb.Right.CHANGE, list.needs(Set.of("--show-secrets")));
        Verb<Done> make = Verb.change("x make", "", "makes", request -> Done.of("made"));
        assertEquals(Verb.Right.CHANGE, make.needs(Set.of()));
    }
}
