@0xcf2394cc0cf7e768;

struct Reading {
  tank @0 :Text;
  celsius @1 :Float64;
  flags @2 :List(Text);
}
