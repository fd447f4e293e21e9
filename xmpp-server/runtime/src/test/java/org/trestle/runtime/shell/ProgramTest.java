package org.trestle.runtime.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console programs start with only this module's jar on the class path, which keeps commands fast. */
@Tag("slow")
@Tag("selection")
final class ProgramTest {
    @Test
    void aProgramNeedsOneJar() {
        JavaClasses ours = new ClassFileImporter().importPackages("org.trestle.runtime.shell");
        Set<String> elsewhere = new TreeSet<>();
        Set<JavaClass> seen = new TreeSet<>((one, other) -> one.getName().compareTo(other.getName()));
        Deque<JavaClass> next = new ArrayDeque<>(Set.of(ours.get(CommandLineClient.class)));
        while (!next.isEmpty()) {
            JavaClass from = next.remove();
            for (Dependency dependency : from.getDirectDependenciesFromSelf()) {
                JavaClass to = dependency.getTargetClass().getBaseComponentType();
                if (to.getPackageName().equals("org.trestle.runtime.shell")) {
                    if (seen.add(to)) {
                        next.add(to);
                    }
                } else if (!to.getPackageName().startsWith("java") && !to.isPrimitive()) {
                    elsewhere.add(from.getSimpleName() + " → " + to.getName());
                }
            }
        }
        elsewhere.removeIf(
                each -> each.endsWith("org.jspecify.annotations.Nullable")); // annotations are not needed at run time
        assertEquals(Set.of(), elsewhere);
    }
}
