@0xb3c1c7d0a5e2f964;
# One field of each kind that a struct can have, for tests.

enum Colour { red @0; green @1; blue @2; }

struct Specimen {
  isOpen @0 :Bool;
  isOn @1 :Bool = true;
  int8 @2 :Int8;
  int16 @3 :Int16 = -300;
  int32 @4 :Int32;
  int64 @5 :Int64 = -5;
  uint8 @6 :UInt8 = 7;
  uint16 @7 :UInt16;
  uint32 @8 :UInt32 = 4000000000;
  uint64 @9 :UInt64;
  float32 @10 :Float32 = 1.5;
  float64 @11 :Float64;
  colour @12 :Colour = green;
  nothing @13 :Void;

  text @14 :Text;
  greeting @15 :Text = "hello";
  data @16 :Data;
  magic @17 :Data = 0x"c0 de";

  tree @18 :Tree;
  place @19 :Place = (name = "here", at = (x = 1, y = 2));
  position :group { latitude @20 :Float64; longitude @21 :Float64; note @22 :Text; }

  flags @23 :List(Bool);
  bytes @24 :List(UInt8);
  shorts @25 :List(Int16);
  floats @26 :List(Float32);
  longs @27 :List(UInt64);
  colours @28 :List(Colour);
  primes @29 :List(Int32) = [2, 3, 5];
  texts @30 :List(Text);
  blobs @31 :List(Data);
  places @32 :List(Place);
  matrix @33 :List(List(Float64));
  rows @34 :List(List(Place));

  union {
    none @35 :Void;
    count @36 :UInt32 = 9;
    isReady @37 :Bool;
    word @38 :Text;
    branch @39 :Tree;
    range :group { low @40 :Int8; high @41 :Int8; }
    several @42 :List(Text);
  }

  shape :union { circle @43 :Float32; square @44 :Void; }
}

struct Tree { label @0 :Text; children @1 :List(Tree); twin @2 :Tree; }

struct Place { name @0 :Text; at @1 :Point; visits @2 :UInt16; }

struct Point { x @0 :Int32; y @1 :Int32; }

struct Empty {}

# The same place as an older and as a newer schema have it.
struct OlderPlace { name @0 :Text; }
struct NewerPlace {
  name @0 :Text; at @1 :Point; visits @2 :UInt16;
  rating @3 :Float64 = 2.5; photo @4 :Data; isFree @5 :Bool = true;
}
struct OlderPlaces { places @0 :List(OlderPlace); }
struct Places { places @0 :List(Place); }
struct NewerPlaces { places @0 :List(NewerPlace); }

struct Capable { unknown @0 :AnyPointer; }

# A place as no schema may change it: names that have moved, and another default.
struct MovedPlace { at @0 :Point; name @1 :Text; visits @2 :UInt16 = 3; }

struct Order { union { litres @0 :UInt32; casks @1 :List(Text); } }
# The same fields before they came to share a union, and the first of them alone.
struct MixedOrder { litres @0 :UInt32; casks @1 :List(Text); }
struct SmallOrder { litres @0 :UInt32; }
# A field beside a union, and in it.
struct PaidOrder { union { litres @0 :UInt32; casks @1 :List(Text); } cents @2 :UInt64; }
struct AnyOrder { union { litres @0 :UInt32; casks @1 :List(Text); cents @2 :UInt64; } }
struct NewerOrder { union { litres @0 :UInt32; casks @1 :List(Text); pallets :group { count @2 :UInt8; } } }

# Defaults of pointers, in a struct that has grown, and of a struct that has.
struct Sign { text @0 :Text = "hello"; place @1 :OlderPlace = (name = "here"); }
struct NewerSign {
  text @0 :Text = "hello"; place @1 :NewerPlace = (name = "here");
  height @2 :UInt64; note @3 :Text;
}
struct OtherSign { text @0 :Text = "hello"; place @1 :OlderPlace = (name = "there"); }
