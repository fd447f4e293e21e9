package org.trestle.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import java.util.LinkedHashMap;
import java.util.List;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.BoundedMap;
import org.trestle.cluster.task.OptimisticUpdate;

/** Rules that recognize a private copy of a shared mechanism. */
final class SharedMechanismRules {
    static final ArchRule BOUNDED_MAPS = noClasses()
            .that()
            .doNotBelongToAnyOf(BoundedMap.class)
            .and()
            .resideOutsideOfPackage("org.trestle.turn..") // The relay depends on no other module.
            .should()
            .beAssignableTo(LinkedHashMap.class)
            .orShould()
            .callConstructor(LinkedHashMap.class, int.class, float.class, boolean.class)
            .because("BoundedMap evicts the eldest entry");

    static final ArchRule CONDITIONAL_COMMITS = noClasses()
            .that(DescribedPredicate.describe("count attempts", SharedMechanismRules::countsAttempts))
            .and()
            .doNotBelongToAnyOf(OptimisticUpdate.class)
            .should()
            .callMethod(Tables.Outcome.class, "applied")
            .because("OptimisticUpdate retries a commit after a conflict");

    static final ArchRule LEADER_TASKS = noClasses()
            .that(DescribedPredicate.describe(
                    "may run only while XMPP is enabled", SharedMechanismRules::belongsToXmpp))
            .should()
            .accessField(NodeRole.class, "LEADER")
            .orShould()
            .callMethod(ClusterStatus.class, "leader")
            .because("the leader may have XMPP disabled, and ClusterTask then lets another node act");

    static final List<ArchRule> ALL = List.of(BOUNDED_MAPS, CONDITIONAL_COMMITS, LEADER_TASKS);

    private SharedMechanismRules() {}

    private static boolean countsAttempts(JavaClass type) {
        return type.getFields().stream()
                .anyMatch(field -> field.getName().matches("MAX_(.*_)?(ATTEMPTS|CONFLICTS|RETRIES)"));
    }

    /** LDAP, TURN and uploads are features whose tasks run even while XMPP is disabled. */
    private static boolean belongsToXmpp(JavaClass type) {
        return type.getPackageName().matches("org\\.trestle\\.(xmpp|server|feature(?!\\.(ldap|turn|upload)))\\b.*")
                || type.getDirectDependenciesFromSelf().stream()
                        .anyMatch(dependency ->
                                dependency.getTargetClass().getSimpleName().matches("Feature(Services|Context)"));
    }
}
