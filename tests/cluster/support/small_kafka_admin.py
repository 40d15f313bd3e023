"""Kafka's calls for logins and administration, as small_kafka.py wants them described."""
import ssl

from small_kafka import Call, Connection, Fields

TOPIC, BROKER = 2, 4

SASL_HANDSHAKE = Call(17, 99, "mechanism:string", "error:int16 mechanisms:[string]")
SASL_AUTHENTICATE = Call(36, 2, "login:bytes", "error:int16 message:string reply:bytes lifetime_ms:int64@1")
CREATE_TOPICS = Call(19, 5, """
    topics:[name:string parts:int32=-1 copies:int16=-1 places:[index:int32 members:[int32]]
            settings:[name:string value:string]]
    timeout_ms:int32=60000 validate:bool@1""", """
    throttle:int32@2
    topics:[name:string id:uuid@7 error:int16 message:string@1 parts:int32@5 copies:int16@5
            settings:[name:string value:string is_fixed:bool source:int8 is_secret:bool]@5]""")
DELETE_TOPICS = Call(20, 4, "topics:[name:string=null id:uuid]@6 names:[string]@0-5 timeout_ms:int32=60000",
                     "throttle:int32@1 topics:[name:string id:uuid@6 error:int16 message:string@5]")
CREATE_PARTITIONS = Call(37, 2, """
    topics:[name:string parts:int32 places:[members:[int32]]=null] timeout_ms:int32=60000 validate:bool""",
                         "throttle:int32 topics:[name:string error:int16 message:string]")
DELETE_RECORDS = Call(21, 2, "topics:[name:string parts:[index:int32 before:int64]] timeout_ms:int32=60000",
                      "throttle:int32 topics:[name:string parts:[index:int32 first:int64 error:int16]]")
ALTER_REASSIGNMENTS = Call(45, 0, """
    timeout_ms:int32=60000 topics:[name:string parts:[index:int32 replicas:[int32]]]""", """
    throttle:int32 error:int16 message:string topics:[name:string parts:[index:int32 error:int16 message:string]]""")
LIST_REASSIGNMENTS = Call(46, 0, "timeout_ms:int32=60000 topics:[name:string parts:[int32]]=null",
                          "throttle:int32 error:int16 message:string topics:[name:string]")
DESCRIBE_CONFIGS = Call(32, 4, """
    resources:[type:int8=2 name:string names:[string]=null] with_synonyms:bool@1 with_help:bool@3""", """
    throttle:int32
    resources:[error:int16 message:string type:int8 name:string
               settings:[name:string value:string is_fixed:bool is_default:bool@0-0 source:int8@1 is_secret:bool
                         synonyms:[name:string value:string source:int8]@1 type:int8@3 help:string@3]]""")
ALTERED = "throttle:int32 resources:[error:int16 message:string type:int8 name:string]"
ALTER_CONFIGS = Call(33, 2, "resources:[type:int8=2 name:string settings:[name:string value:string]] validate:bool",
                     ALTERED)
INCREMENTAL_ALTER_CONFIGS = Call(44, 1, """
    resources:[type:int8=2 name:string settings:[name:string operation:int8 value:string]] validate:bool""", ALTERED)
LIST_CONFIG_RESOURCES = Call(74, 0, "types:[int8]@1", "throttle:int32 error:int16 resources:[name:string type:int8@1]")
DESCRIBE_ACLS = Call(29, 2, """
    type:int8=1 name:string=null pattern:int8@1=1 principal:string=null host:string=null operation:int8=1
    permission:int8=1""", "throttle:int32 error:int16 message:string resources:[type:int8]")
QUORUM_MEMBERS = "[id:int32 end:int64 fetched:int64@1 caught_up:int64@1]"
DESCRIBE_QUORUM = Call(55, 0, "topics:[name:string parts:[index:int32]]", f"""
    error:int16 topics:[name:string parts:[index:int32 error:int16 leader:int32 epoch:int32 committed:int64
                                           voters:{QUORUM_MEMBERS} observers:{QUORUM_MEMBERS}]]""")
QUORUM = {"topics": [{"name": "__cluster_metadata", "parts": [{}]}]}
DESCRIBE_CLUSTER = Call(60, 0, "with_rights:bool", """
    throttle:int32 error:int16 message:string cluster:string controller:int32
    brokers:[id:int32 host:string port:int32 rack:string] rights:int32""")
DESCRIBE_LOG_DIRS = Call(35, 2, "topics:[name:string parts:[int32]]=null", """
    throttle:int32 error:int16@3
    folders:[error:int16 path:string topics:[name:string parts:[index:int32 bytes:int64 lag:int64 is_future:bool]]
             all_bytes:int64@4 free_bytes:int64@4]""")


def plain(token: str) -> bytes:
    return b"\0anybody\0" + token.encode()


def log_in(connection: Connection, token: str) -> Fields:
    assert connection.ask(SASL_HANDSHAKE, 1, mechanism="PLAIN")["error"] == 0
    return connection.ask(SASL_AUTHENTICATE, 2, login=plain(token))


def logged_in(port: int, tls: ssl.SSLContext, token: str) -> Connection:
    connection = Connection(port, tls=tls)
    answer = log_in(connection, token)
    assert answer["error"] == 0, answer
    return connection
