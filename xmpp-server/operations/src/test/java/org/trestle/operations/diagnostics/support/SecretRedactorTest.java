package org.trestle.operations.diagnostics.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SecretRedactorTest {
    private final SecretRedactor redactor = new SecretRedactor(List.of("plum", "plum-tree", "tree-house", "abc"));

    @ParameterizedTest
    @CsvSource({
        "plum, [secret]",
        "a plum-tree and a plum, a [secret] and a [secret]",
        "plumplum, [secret][secret]",
        "the plum-tree-house., the [secret].",
        "cGx1bQ 706c756d 706C756D, [secret] [secret] [secret]",
        "plu abc tree, plu abc tree"
    })
    void noPartOfAKnownSecretRemains(String text, String redacted) {
        assertEquals(redacted, redactor.redact(text));
    }
}
