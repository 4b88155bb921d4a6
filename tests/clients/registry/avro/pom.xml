<!-- The jars of Apache Avro, for compare.mjs to copy. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>tabmq</groupId>
  <artifactId>avro</artifactId>
  <version>1</version>
  <profiles>
    <profile>
      <id>avro</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.avro</groupId>
          <artifactId>avro</artifactId>
          <version>1.12.2</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
