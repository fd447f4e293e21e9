package org.trestle.runtime.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class OptionScopeTest {
    @Test
    void everyOptionHasAScope() throws Exception {
        assertEquals(
                List.of(),
                ConfigFile.read(null).names().stream()
                        .filter(name -> OptionScope.of(name).isEmpty())
                        .toList(),
                "declare in OptionScope whether the nodes should agree on these options");
    }

    @Test
    void everyDeclarationIsUniqueAndNamesAnOptionOrSection() throws Exception {
        List<String> options = ConfigFile.read(null).names();
        List<String> declared = Arrays.stream(OptionScope.values())
                .flatMap(scope -> scope.declared().stream())
                .toList();
        assertEquals(
                declared,
                declared.stream()
                        .distinct()
                        .filter(name -> options.stream().anyMatch(option -> (option + ".").startsWith(name + ".")))
                        .toList());
    }

    @Test
    void theLongestDeclarationApplies() {
        assertEquals(Optional.of(OptionScope.PER_NODE), OptionScope.of("trestle.turn.quotas.bytes"));
        assertEquals(Optional.of(OptionScope.EQUAL), OptionScope.of("trestle.turn.quotas.bytes-per-user"));
        assertEquals(Optional.empty(), OptionScope.of("trestle.unknown.option"));
    }
}
