package org.trestle.xmpp.feature;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.FeatureStorageRule;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/** Checks that the rule reports a class in a feature package that is not a storage class. */
final class FeatureStorageRuleTest {
    record HoldsTables(Tables tables) {}

    record HoldsChange(Change.Builder change) {}

    @Test
    void anUnlistedClassViolatesTheRule() {
        for (Class<?> type : List.of(HoldsTables.class, HoldsChange.class)) {
            assertTrue(
                    FeatureStorageRule.tablesOnlyInStorageClasses()
                            .evaluate(new ClassFileImporter().importClasses(type))
                            .hasViolation(),
                    type.getName());
        }
    }
}
