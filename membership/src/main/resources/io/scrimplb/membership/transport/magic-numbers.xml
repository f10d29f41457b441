<!-- The types that a frame may name by a number, with the numbers of JGroups. Headers are in AllowedHeaders. -->
<types>
  <class id="1" name="org.jgroups.stack.IpAddress"/>
  <class id="4" name="org.jgroups.View"/>
  <class id="5" name="org.jgroups.ViewId"/>
  <class id="6" name="org.jgroups.MergeView"/>
  <class id="7" name="org.jgroups.protocols.PingData"/>
  <class id="8" name="org.jgroups.protocols.pbcast.JoinRsp"/>
  <class id="9" name="org.jgroups.util.Digest"/>
  <class id="10" name="org.jgroups.util.MutableDigest"/>
  <class id="11" name="org.jgroups.util.UUID"/>
  <class id="12" name="org.jgroups.util.ExtendedUUID"/>
  <class id="15" name="org.jgroups.util.SeqnoList"/>
</types>
