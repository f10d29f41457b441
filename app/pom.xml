<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.scrimplb</groupId>
    <artifactId>scrimp-parent</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>scrimp-app</artifactId>
  <packaging>pom</packaging>
  <name>Scrimp LB: app</name>

  <modules>
    <module>model</module>
    <module>platform</module>
    <module>routing</module>
    <module>roles</module>
    <!-- Lists the feature modules. -->
    <module>features</module>
    <!-- Builds the jar. -->
    <module>main</module>
  </modules>

  <properties>
    <!-- The tests of all modules run in this directory, because they read docs and dist, and start target/scrimp-proxy.jar. -->
    <scrimp.test.directory>${project.basedir}/..</scrimp.test.directory>
    <!-- These tests mostly compute, so further virtual machines would only load and compile the same classes again. -->
    <scrimp.test.forks>2</scrimp.test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.scrimplb</groupId>
      <artifactId>scrimp-io</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>com.google.jimfs</groupId>
      <artifactId>jimfs</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <workingDirectory>${scrimp.test.directory}</workingDirectory>
          <forkCount>${scrimp.test.forks}</forkCount>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- The modules above use the test helpers of those below. -->
            <id>shared-tests</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Also with maven.test.skip: the other modules need the file, even if it is empty. -->
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
