package io.scrimplb.seed;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The package table of this module: seed, then seed.address, then the providers. */
@Tag(Part.SLOW)
final class SeedArchitectureTest {
    private static final String SEED = "io.scrimplb.seed";
    private static final List<String> LIBRARIES = List.of(
            "io.scrimplb.io", "java..", "javax.naming..", "com.fasterxml.jackson..", "org.slf4j..", "org.jspecify..");
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(SEED);

    private static void onlyDependOn(String of, String... allowed) {
        List<String> packages = new java.util.ArrayList<>(LIBRARIES);
        packages.addAll(List.of(allowed));
        classes()
                .that()
                .resideInAPackage(of)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(packages.toArray(String[]::new))
                .check(CLASSES);
    }

    @Test
    void everyRequestGoesThroughTheBoundedClient() {
        PackageTable.checkHttpClients(CLASSES);
    }

    @Test
    void packagesHaveNoCycles() {
        slices().matching(SEED + ".(*)..").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void seedDependsOnNoOtherPackage() {
        onlyDependOn(SEED, SEED);
    }

    @Test
    void addressDependsOnSeed() {
        onlyDependOn(SEED + ".address", SEED, SEED + ".address");
    }

    @Test
    void providerDependsOnSeedAndS3() {
        onlyDependOn(SEED + ".provider", SEED, SEED + ".s3", SEED + ".provider");
    }

    @Test
    void onlyS3DependsOnInstanceMetadataAndTheSigner() {
        onlyDependOn(SEED + ".s3", SEED, SEED + ".address", SEED + ".s3", "software.amazon.awssdk..");
    }
}
