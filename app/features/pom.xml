<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.scrimplb</groupId>
    <artifactId>scrimp-app</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>scrimp-features</artifactId>
  <packaging>pom</packaging>
  <name>Scrimp LB: features</name>
  <description>The only POM that names the feature modules. It builds them, and main inherits them as its dependencies.</description>

  <!-- None of them may depend on another. ScrimpModules has the same list. -->
  <modules>
    <module>hosting</module>
    <module>acme</module>
    <module>access</module>
    <module>files</module>
    <module>monitoring</module>
    <module>fleet</module>
  </modules>

  <!-- Each module, and its tests, which contain helpers and the samples for the page of metrics. -->
  <dependencies>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-hosting</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-hosting</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-acme</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-acme</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-access</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-access</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-files</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-files</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-monitoring</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-monitoring</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-fleet</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-fleet</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
