<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.scrimplb</groupId>
    <artifactId>scrimp-app</artifactId>
    <version>1.0.0</version>
    <relativePath>../..</relativePath>
  </parent>

  <artifactId>scrimp-files</artifactId>
  <name>Scrimp LB: files</name>
  <description>Static files and PHP</description>

  <properties>
    <scrimp.test.directory>${project.basedir}/../..</scrimp.test.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-roles</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-platform</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-routing</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
