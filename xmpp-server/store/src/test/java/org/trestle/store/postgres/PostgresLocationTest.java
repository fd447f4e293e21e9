package org.trestle.store.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PostgresLocationTest {
    private static PostgresLocation location(String url) {
        return PostgresLocation.of("postgresql://" + url, "user", "");
    }

    /** Each case has the operator's URL, the one in use, and the mode that the driver gets. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db.example.com/d                   |                     | verify-full
            10.0.0.5:5432/d?currentSchema=a    |                     | verify-full
            db/d?sslrootcert=/etc/ca.pem       |                     | verify-full
            localhost,db/d                     |                     | verify-full
            127.0.0.1.example.com/d            |                     | verify-full
            LocalHost,127.0.0.2:5433,[::1]/d   |                     | prefer
            db/d?sslmode=disable               |                     | disable
            db/d?sslmode=prefer                |                     | prefer
            db/d                               | db/d                | prefer
            db/d?currentSchema=a               | db/d                | prefer
            other/d                            | db/d                | verify-full
            db/d                               | db/d?sslmode=prefer | verify-full
            """)
    void aNewRemoteLocationNeedsVerifiedTls(String url, String current, String mode) {
        PostgresLocation result = location(url).withDefaultTls(current == null ? null : location(current));
        assertEquals(mode, result.sslMode());
        assertEquals(result, PostgresLocation.of(result.url(), "user", "").withDefaultTls(result));
    }
}
