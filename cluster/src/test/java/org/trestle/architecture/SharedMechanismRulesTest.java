package org.trestle.architecture;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Tables;

final class SharedMechanismRulesTest {
    private interface FeatureServices {
        NodeRole role();
    }

    private static final class JsonFactory {}

    /** Breaks every rule. */
    static final class PrivateCopies {
        static final int MAX_ATTEMPTS = 3;

        final Map<String, String> cache = new LinkedHashMap<>(16, 0.75f, true);

        final Supplier<Instant> clock = Instant::now;

        List<Object> factories() throws GeneralSecurityException {
            return List.of(
                    MessageDigest.getInstance("SHA-256"), TrustManagerFactory.getInstance("PKIX"), new JsonFactory());
        }

        Socket connection() throws IOException {
            return new Socket("localhost", 1);
        }

        boolean retries(FeatureServices services, Tables.Outcome outcome) {
            return services.role() == NodeRole.LEADER && !outcome.applied();
        }
    }

    @Test
    void everyRuleRecognizesAPrivateCopy() {
        JavaClasses classes = new ClassFileImporter().importClasses(PrivateCopies.class);
        for (ArchRule rule : SharedMechanismRules.ALL) {
            assertTrue(rule.evaluate(classes).hasViolation(), rule.getDescription());
        }
    }
}
