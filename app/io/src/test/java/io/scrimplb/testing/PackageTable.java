package io.scrimplb.testing;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.net.http.HttpClient;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The packages of a module in order. Each package may only depend on those before it. */
public final class PackageTable {
    private final String root;
    private final List<String> packages;
    private final JavaClasses classes;

    /**
     * @param root first package of the module
     * @param packages all packages in order, relative to the root; empty for the root itself
     */
    public PackageTable(String root, String... packages) {
        this.root = root;
        this.packages = Arrays.asList(absolute(packages));
        // The rules need the names of other classes only. Reading those takes a fifth of the time.
        ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
        this.classes = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> !location.contains("-tests.jar"))
                .importPackages(root);
    }

    /** The classes of the module without its tests. */
    public JavaClasses classes() {
        return classes;
    }

    /** Fails if the table does not list every package, or if a package depends on one after it. */
    public void check() {
        checkExcept(List.of());
    }

    /** Like {@link #check}, but ignores some packages and all below them. Their names are relative to the root. */
    public void checkExcept(List<String> ignored) {
        String[] trees = absolute(ignored.stream().map(name -> name + "..").toArray(String[]::new));
        DescribedPredicate<JavaClass> inTable = resideInAPackage(root + "..").and(not(resideInAnyPackage(trees)));
        Set<String> existing = classes.stream()
                .filter(inTable)
                .map(JavaClass::getPackageName)
                .collect(Collectors.toCollection(TreeSet::new));
        assertThat(packages).containsExactlyInAnyOrderElementsOf(existing);
        for (int i = 0; i < packages.size(); i++) {
            String[] allowed = packages.subList(0, i + 1).toArray(String[]::new);
            noClasses()
                    .that(resideInAPackage(packages.get(i)))
                    .should()
                    .dependOnClassesThat(inTable.and(not(resideInAnyPackage(allowed))))
                    .check(classes);
        }
    }

    /**
     * Fails if any other package uses a library.
     *
     * @param library such as {@code io.netty..}
     * @param users the packages that may use it, relative to the root
     */
    public void checkUsers(String library, String... users) {
        noClasses()
                .that(resideInAPackage(root + "..").and(not(resideInAnyPackage(absolute(users)))))
                .should()
                .dependOnClassesThat(resideInAPackage(library))
                .check(classes);
    }

    /** Returns the top-level classes that use an internal package of Netty or the JDK, or open a private member. */
    public Set<String> usersOfInternals() {
        return classes.stream()
                .filter(type -> type.getDirectDependenciesFromSelf().stream()
                                .map(dependency -> dependency.getTargetClass().getName())
                                .anyMatch(name -> name.matches("(sun|.*\\.internal)\\..*"))
                        || type.getMethodCallsFromSelf().stream()
                                .anyMatch(call -> call.getName().matches("(set|trySet)Accessible|privateLookupIn")))
                .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""))
                .collect(Collectors.toSet());
    }

    /** Fails if a class uses an HTTP client of the JDK itself: they have no limit for the whole answer. Only acme4j demands one. */
    public static void checkHttpClients(JavaClasses classes) {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.(BoundedHttpClient|Acme4jHttpClient|AcmeClient\\$Provider)")
                .should()
                .dependOnClassesThat()
                .areAssignableTo(HttpClient.class)
                .check(classes);
        noClasses()
                .should()
                .accessClassesThat()
                .haveNameMatching(".*URLConnection")
                .check(classes);
    }

    /** Fails if the classes of a package depend on each other in a cycle. A nested class counts as part of its top-level class. */
    public void checkNoClassCycles(String relativeName) {
        String name = absolute(relativeName)[0];
        SliceAssignment topLevelClasses = new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return type.getPackageName().equals(name)
                        ? SliceIdentifier.of(
                                type.getBaseComponentType().getName().replaceFirst("[$].*", ""))
                        : SliceIdentifier.ignore();
            }

            @Override
            public String getDescription() {
                return "the classes of " + name;
            }
        };
        SlicesRuleDefinition.slices()
                .assignedFrom(topLevelClasses)
                .should()
                .beFreeOfCycles()
                .check(classes);
    }

    private String[] absolute(String... names) {
        return Arrays.stream(names)
                .map(name -> name.isEmpty() ? root : root + "." + name)
                .toArray(String[]::new);
    }
}
