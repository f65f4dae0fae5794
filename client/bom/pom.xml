<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- Without a parent: whoever imports this would get the versions of all that the server is made of. -->
  <groupId>io.tideline</groupId>
  <artifactId>tideline-bom</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>

  <name>Tideline BOM</name>
  <description>The versions of the artifacts for applications.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>
  <url>https://example.org/tideline</url>
  <scm>
    <url>https://example.org/tideline</url>
    <connection>scm:git:https://example.org/tideline.git</connection>
  </scm>
  <developers>
    <developer>
      <name>The Tideline authors</name>
    </developer>
  </developers>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-kafka-connect</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-testing</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <!-- Nothing to format here, but `mvn spotless:apply` looks for the plugin in every module. -->
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <!-- That of the other modules: Maven's default reads the repository's address in another form. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <version>3.2.0</version>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- As in the POM at the top. -->
    <profile>
      <id>sign</id>
      <properties>
        <tideline.addresses>${project.url} ${project.scm.url} ${project.scm.connection}</tideline.addresses>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <version>3.7.0</version>
            <executions>
              <execution>
                <id>has-a-home</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>tideline.addresses</property>
                      <regex>(?!.*example\.org).*</regex>
                      <regexMessage>Write the project's addresses into url and scm of pom.xml and client/bom/pom.xml first.</regexMessage>
                    </requireProperty>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
